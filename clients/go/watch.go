package ticketd

import (
	"context"
	"errors"
	"time"
)

// Holder says who holds a lock.
type Holder struct {
	Number int64     // The fencing number.
	Owner  string    // The name that the holder has given itself.
	Text   string    // See [WithText].
	Since  time.Time // When the holder got the lock.
}

// Watch follows the holders of a lock, for one goroutine.
type Watch struct {
	cluster *Cluster
	name    string
	known   string // The last number that was reported, "0" for a free lock, or "" before the first report.
}

// Holder returns the holder of a lock, or nil if the lock is free.
func (c *Cluster) Holder(ctx context.Context, name string) (*Holder, error) {
	return c.Watch(name).read(ctx)
}

// Watch returns a watch of the lock's holders, without a request.
func (c *Cluster) Watch(name string) *Watch { return &Watch{cluster: c, name: name} }

// Next returns the current holder first, and then waits for each change, also through outages. It
// returns nil if the lock is free. It may miss a brief holder.
func (w *Watch) Next(ctx context.Context) (*Holder, error) {
	for {
		holder, err := w.read(ctx)
		switch number := or(decimal(or(holder, &Holder{}).Number), "0"); {
		case CanRetry(err):
			w.cluster.warn("cannot see who holds the lock %q: %v", w.name, err)
			sleep(ctx, maxPause)
		case err != nil:
			return nil, err
		case number != w.known:
			w.known = number
			return holder, nil
		}
	}
}

// read waits a few seconds for a change, unless nothing was reported yet.
func (w *Watch) read(ctx context.Context) (*Holder, error) {
	if err := w.cluster.checkName(w.name); err != nil {
		return nil, err
	}
	r := &request{method: "GET", target: targetOf([]string{"lock", w.name}), slots: w.cluster.calls,
		isExpected: func(it *reply) bool { return it.Name == w.name && it.Number > 0 }}
	if w.known != "" {
		r.target += "?number=" + w.known + "&wait_ms=" + milliseconds(pollInterval)
		r.slots, r.wait = nil, pollInterval
	}
	held, err := w.cluster.ask(ctx, r)
	if errors.Is(err, Named("lock-free")) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return &Holder{Number: held.Number, Owner: held.Owner, Text: held.Text, Since: held.Since}, nil
}
