package printer

import (
	"fmt"
	"io"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// PrintCertificate prints a certificate with the report of each process.
func (p *Printer) PrintCertificate(c *store.Certificate) error {
	if p.IsStructured() {
		return p.Encode(c)
	}
	WriteCertificate(p.Stdout, c, true)
	return nil
}

func certificateSummary(c *store.Certificate) string {
	state := "drained: safe to restart"
	switch {
	case c.Revoked != nil:
		state = "REVOKED at " + message.Stamp(c.Revoked.At)
	case !c.Drained:
		state = "FORCED, not drained"
	case c.RemainingWork() != "":
		state = "drained of calls, but it " + c.RemainingWork()
	case len(c.Finishing) > 0:
		state = "drained, but a restart must wait for job runs"
	case len(c.Abandoned) > 0:
		state = "drained with abandoned work: safe to restart"
	}
	return fmt.Sprintf("%s/%s  %s  (revision %d, %s, by %s, quiet for %s)", c.Channel, c.Color, state, c.Revision, message.Stamp(c.At), c.By, c.Quiet)
}

// WriteCertificate prints a certificate. If roster is false, it prints only the problems and not
// the processes.
func WriteCertificate(out io.Writer, c *store.Certificate, roster bool) {
	fmt.Fprintln(out, LocalTimes(certificateSummary(c)))
	for _, f := range c.Forced {
		fmt.Fprintln(out, "  forced:", LocalTimes(f))
	}
	for _, b := range c.Finishing {
		fmt.Fprintln(out, "  may finish:", LocalTimes(b.String()))
	}
	for _, b := range c.Abandoned {
		fmt.Fprintln(out, "  abandoned:", LocalTimes(b.String()))
	}
	if c.MoreAbandoned > 0 {
		fmt.Fprintln(out, "  abandoned:", c.MoreAbandoned, "more")
	}
	if c.Revoked != nil {
		for _, h := range c.Revoked.Why {
			fmt.Fprintln(out, " ", LocalTimes(h.String()))
		}
	} else {
		for _, text := range c.Uncovered {
			fmt.Fprintln(out, "  not covered:", text)
		}
	}
	if !roster {
		return
	}
	rows := [][]string{{"  SERVICE", "COLOUR", "PROCESS", "BOOT", "VERSION", "CONVERGED", "IN FLIGHT", "STARTS", "REPORT"}}
	for _, e := range c.Roster {
		rows = append(rows, []string{
			"  " + e.Service, e.Color.String(), fmt.Sprintf("%s:%d", e.Host, e.PID), e.Boot, DashIfEmpty(e.Version),
			fmt.Sprint(e.Converged), fmt.Sprint(e.InFlight), fmt.Sprint(e.Starts), fmt.Sprintf("#%d", e.Seq),
		})
	}
	WriteTable(out, rows)
}
