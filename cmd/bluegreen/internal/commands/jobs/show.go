package jobs

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/jobstatus"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/session"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// jobStatus is a [status.Job] with the methods that print it.
type jobStatus status.Job

func newJobListCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var group string
	return client.Bind(connect.AddJobGroupFlag(&cobra.Command{
		Use: "list [SERVICE]", Short: "List the jobs and the processes that run them next",
		Example: "bluegreen job list order",
		Args:    usage.AtMostArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			service := ""
			if len(args) == 1 {
				service = args[0]
			}
			return withJobReader(cmd.Context(), client, group, func(jobs *jobReader) error { return listJobs(cmd.Context(), g.Out, jobs, service) })
		},
	}, &group), session.ReadOnlyFlags)
}

// listJobs prints the jobs of a service, or all jobs if service is "".
func listJobs(ctx context.Context, out *printer.Printer, jobs *jobReader, service string) error {
	found, err := jobstatus.List(ctx, jobs.Coordinator, jobs.rules, service)
	if err != nil {
		return err
	}
	all := make([]*jobStatus, len(found))
	for i := range found {
		all[i] = (*jobStatus)(&found[i])
	}
	switch {
	case out.IsStructured():
		return out.Encode(all)
	case len(all) == 0 && service != "":
		out.Printf("no process of service %s has a job\n", service)
	case len(all) == 0:
		out.Printf("no process has a job\n")
	default:
		writeJobs(out.Stdout, all)
	}
	return nil
}

func writeJobs(out io.Writer, all []*jobStatus) {
	rows := [][]string{{"SERVICE", "JOB", "SCHEDULE", "SHARDS", "PROCESSES", "PAUSED", "LAST RUN", "NEXT"}}
	for _, s := range all {
		if !s.Error.IsZero() {
			rows = append(rows, []string{s.Service, s.Job, "?", "?", "?", "?", "?", s.Error.String()})
			continue
		}
		hold := "-"
		if s.Hold != nil {
			hold = s.Hold.String()
		}
		rows = append(rows, []string{s.Service, s.Job, printer.DashIfEmpty(jobstatus.DescribeSchedule(s.Schedule)), s.describeShards(), s.describeProcesses(), hold, s.describeLastRun(), s.describeNextRun()})
	}
	printer.WriteTable(out, rows)
}

// formatOptionalTime formats a time that may be zero.
func formatOptionalTime(t time.Time) string {
	if t.IsZero() {
		return "-"
	}
	return message.Stamp(t)
}

func (s *jobStatus) describeLastRun() string {
	text := formatOptionalTime((*status.Job)(s).LastFire())
	if s.Overdue != nil {
		text += ", OVERDUE"
	}
	if slices.ContainsFunc(s.Items, func(it status.JobItem) bool { return it.Cut }) {
		text += ", CUT"
	}
	return text
}

func (s *jobStatus) describeShards() string {
	bad := 0
	for _, it := range s.Items {
		if it.State == status.ItemUnreadable {
			bad++
		}
	}
	if bad > 0 {
		return fmt.Sprintf("%d, %d UNREADABLE", len(s.Items), bad)
	}
	return fmt.Sprint(len(s.Items))
}

func (s *jobStatus) describeProcesses() string {
	var parts []string
	for _, c := range s.Colors {
		parts = append(parts, fmt.Sprintf("%s %d", c.Color, c.Processes))
	}
	lanes := map[string]int{}
	for _, m := range s.Members {
		if m.Lane != "" {
			lanes[m.Lane]++
		}
	}
	for _, lane := range slices.Sorted(maps.Keys(lanes)) {
		parts = append(parts, fmt.Sprintf("%s %d", lane, lanes[lane]))
	}
	return strings.Join(parts, ", ")
}

// maxListedOwners is the maximum number of processes in one line.
const maxListedOwners = 3

// describeNextRun summarizes which processes run the shards at the next trigger time. For a job on hold, it
// describes the time after the release of the hold.
func (s *jobStatus) describeNextRun() string {
	why := s.Nobody
	if s.Hold != nil {
		why = why[1:]
	}
	if len(why) > 0 {
		return "blocked: " + message.Join(why...).String()
	}
	var parts []string
	rest := 0
	for _, m := range s.Members {
		n := 0
		for _, it := range s.Items {
			if it.Next == m.ID {
				n++
			}
		}
		switch {
		case n == 0:
		case len(parts) == maxListedOwners:
			rest++
		default:
			parts = append(parts, fmt.Sprintf("%s/%s ×%d", m.Host, m.Color, n))
		}
	}
	if rest > 0 {
		parts = append(parts, "and "+status.Count(rest))
	}
	return strings.Join(parts, ", ")
}

func newJobStatusCommand(g *session.Globals) *cobra.Command {
	client := g.NewClient()
	var group string
	return client.Bind(connect.AddJobGroupFlag(&cobra.Command{
		Use: "status SERVICE JOB", Short: "Show a job with its processes and shards",
		Long: `This command shows a job: the processes that may start shards under the current rules, the owner
of each shard at the next trigger time, and the result of each last run. If no process can start
a shard, it says why.

Shards of a job without claims (job.WithoutClaims) leave no record, so they always appear as
never run.`,
		Example: "bluegreen job status order settle",
		Args:    usage.ExactArgs("SERVICE", "JOB"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return withJobReader(cmd.Context(), client, group, func(jobs *jobReader) error {
				s, err := jobs.readStatus(cmd.Context(), args[0], args[1])
				if err != nil {
					return err
				}
				if err := connect.CheckWritable(cmd.Context(), jobs.Coordinator); err != nil {
					s.Nobody = append(s.Nobody, textNoClaims.New(message.OfError(err).InOneLine()))
				}
				if g.Out.IsStructured() {
					return g.Out.Encode(s)
				}
				writeJob(g.Out.Stdout, s)
				return nil
			})
		},
	}, &group), session.ReadOnlyFlags)
}

// writeJob prints all details of a job.
func writeJob(out io.Writer, s *jobStatus) {
	agreed := fmt.Sprintf("revision %d", s.Revision)
	if s.Revision == 0 {
		agreed = "not yet"
	}
	rows := [][]string{{"Job:", s.Service + " " + s.Job}, {"Schedule:", printer.DashIfEmpty(jobstatus.DescribeSchedule(s.Schedule))}, {"Shards:", fmt.Sprint(len(s.Items))}, {"Agreed on:", agreed}}
	if s.Manual != nil {
		rows = append(rows, []string{"Manual run:", message.Stamp(s.Manual.At) + " " + s.Manual.String()})
	}
	if run := s.InLane; run != nil {
		rows = append(rows, []string{"In lane " + run.Lane + ":", message.Stamp(run.At) + " " + run.String() + ", " + run.Who()})
	}
	printer.WriteTable(out, rows)
	if s.Overdue != nil {
		fmt.Fprintln(out, "\n✗ overdue:", s.Overdue)
	}
	for _, why := range s.Nobody {
		fmt.Fprintln(out, "\n✗ no shard can start:", why)
	}
	rows = [][]string{{"COLOUR", "STAGE", "PROCESSES", "MAY RUN IT", "RULE"}}
	for _, c := range s.Colors {
		rows = append(rows, []string{c.Color.String(), c.Stage.String(), fmt.Sprint(c.Processes), yesOrNo(c.Runs), c.Rule})
	}
	fmt.Fprintln(out)
	printer.WriteTable(out, rows)
	s.writeMembers(out)
	s.writeShards(out)
}

func yesOrNo(b bool) string {
	if b {
		return "yes"
	}
	return "no"
}

func (s *jobStatus) writeMembers(out io.Writer) {
	if len(s.Members) == 0 {
		return
	}
	rows := [][]string{{"PROCESS", "COLOUR", "HOST", "VERSION", "MAY RUN IT", "DEFINITION"}}
	for _, m := range s.Members {
		definition := "same"
		if !m.Same {
			definition = m.Definition
		}
		half, runs := m.Color.String(), yesOrNo(m.Runs)
		if m.Lane != "" {
			half, runs = "lane "+m.Lane, "manual runs only"
		}
		rows = append(rows, []string{m.ID, half, m.Host, printer.DashIfEmpty(m.Version), runs, definition})
	}
	fmt.Fprintln(out)
	printer.WriteTable(out, rows)
}

func (s *jobStatus) writeShards(out io.Writer) {
	if len(s.Items) == 0 {
		return
	}
	rows := [][]string{{"SHARD", "NEXT ON", "LAST RUN", "STATE", "ON", "TOKEN", "NOTE"}}
	for _, it := range s.Items {
		token := "-"
		if it.Token > 0 {
			token = fmt.Sprint(it.Token)
		}
		rows = append(rows, []string{fmt.Sprint(it.Item), s.hostLabel(it.Next, ""), formatOptionalTime(it.Fire), it.State, s.hostLabel(it.By, it.Host), token, it.Note})
	}
	fmt.Fprintln(out)
	printer.WriteTable(out, rows)
}

// hostLabel returns the host of a process for display. If several processes share the host, it adds
// the ID.
func (s *jobStatus) hostLabel(id, host string) string {
	same := 0
	if at := slices.IndexFunc(s.Members, func(m status.JobMember) bool { return m.ID == id }); at >= 0 {
		host = s.Members[at].Host
	}
	for _, m := range s.Members {
		if m.Host == host {
			same++
		}
	}
	if same > 1 {
		return host + " [" + id + "]"
	}
	return printer.DashIfEmpty(host)
}
