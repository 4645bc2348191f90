package stack

import (
	"slices"
	"sync"
)

// Unseen describes the calls of a service to a host that no proxy has read.
type Unseen struct {
	Service, Host string
	Fate          string // a relative clause about the calls, with advice
	// Counts is false for a service that has ended before the stories.
	Counts bool
}

func (u Unseen) String() string { return "the calls of " + u.Service + " to " + u.Host + ", " + u.Fate }

// Outside has the unseen calls of all stacks of a test. Its methods may be called concurrently, and its zero value is ready.
type Outside struct {
	mu   sync.Mutex
	all  []Unseen
	told int
}

// Add notes some calls, unless they are known.
func (o *Outside) Add(u Unseen) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !slices.Contains(o.all, u) {
		o.all = append(o.all, u)
	}
}

// News returns the calls that it has not returned before. They may have secrets.
func (o *Outside) News() (news []Unseen) {
	o.mu.Lock()
	defer o.mu.Unlock()
	news, o.told = slices.Clone(o.all[o.told:]), len(o.all)
	return news
}

// Unseen describes the calls that may belong to the stories, and returns their hosts. It is complete once all stacks are closed.
func (i *Images) Unseen() (texts, hosts []string) {
	i.Outside.mu.Lock()
	defer i.Outside.mu.Unlock()
	hide := i.source.Secrets().Hide
	for _, u := range i.Outside.all {
		if u.Counts {
			texts, hosts = append(texts, hide(u.String())), append(hosts, hide(u.Host))
		}
	}
	return slices.Sorted(slices.Values(texts)), slices.Compact(slices.Sorted(slices.Values(hosts)))
}
