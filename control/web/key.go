package web

// The pages with live updates.
const (
	pageChannels = "channels"
	pageRelease  = "release"
	pageMessages = "messages"
	pageJobs     = "jobs"
)

// Subjects that the poller reads only while a page needs them.
const (
	subjectChannel = "channel/" // followed by the channel's name
	subjectTraffic = "traffic"
)

// key identifies the content of a page. Viewers with the same key share the rendered page.
type key struct {
	page    string
	channel string
	service string // one service of the process board; "": all
	lang    string
	role    Role
}

// subjects returns the subjects that the poller must read for the page.
func (k key) subjects() []string {
	if k.page == pageRelease {
		return []string{subjectChannel + k.channel, subjectTraffic, pageMessages}
	}
	return []string{k.page}
}

// fragments renders the live parts of a page.
func (p *Panel) fragments(k key, s *snapshot) []fragment {
	v := p.views[k.lang]
	top := v.part("problem", s.problem)
	switch k.page {
	case pageRelease:
		c := s.channel(k.channel)
		if c == nil {
			return []fragment{top}
		}
		return append(v.release(k, c, s, p.ops.of(k.channel).asOf(s.began)), top)
	case pageMessages:
		return []fragment{v.messages(s.messages), top}
	case pageJobs:
		return []fragment{v.jobs(s.jobs), top}
	}
	return append(v.channels(s), top)
}
