package ticketd

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/http"
	"sync/atomic"
	"time"
)

const (
	// These many attempts may be under way, because each needs a connection. Others wait in order.
	slotCount, renewalSlotCount = 64, 256
	// After each round in which all nodes have failed, a call pauses twice as long.
	minPause, maxPause = 2 * time.Millisecond, 100 * time.Millisecond
	// minAttempts applies even to a hurried request. One URL may be a proxy for several nodes.
	minAttempts = 3
	forever     = time.Duration(math.MaxInt64)
	// statusUntrusted is for a certificate that fails its check. Proxies such as nginx use it too.
	statusUntrusted = 495
)

// Cluster sends each request to one node after the other, until one of them decides. Create it
// once. It connects on first use.
type Cluster struct {
	config     Config
	err        error // The wrong setting that NewCluster could not return.
	nodes      []*node
	preference preference
	// Calls, the first polls of waiters, and the renewals of holders never wait for each other's slots.
	calls, newWaiters, renewals chan struct{}
	overflow                    chan struct{} // One slot for waiters that have found a lock's queue full.
	served                      atomic.Pointer[time.Time]
	life                        context.Context // Ends with Close.
	end                         context.CancelFunc
}

// New returns a cluster, or an error that matches [ErrInvalid].
func New(config Config) (*Cluster, error) {
	if err := config.complete(); err != nil {
		return nil, err
	}
	c := &Cluster{config: config, calls: make(chan struct{}, slotCount), overflow: make(chan struct{}, 1),
		newWaiters: make(chan struct{}, slotCount), renewals: make(chan struct{}, renewalSlotCount)}
	c.life, c.end = context.WithCancel(context.Background())
	c.served.Store(&time.Time{})
	for _, address := range config.Nodes {
		each, err := newNode(address, &config)
		if err != nil {
			return nil, err
		}
		each.index = len(c.nodes)
		c.nodes = append(c.nodes, each)
	}
	c.config.Token = "" // or printing the cluster would show it
	c.preference = preference{nodes: c.nodes, interval: minReturnInterval}
	return c, nil
}

// NewCluster is short for [New] with these three fields. If one is wrong, each call returns that
// error.
func NewCluster(nodes []string, token string, trust *tls.Config) *Cluster {
	c, err := New(Config{Nodes: nodes, Token: token, TLS: trust})
	return or(c, &Cluster{err: err, end: func() {}})
}

// Close ends all waits for locks, stops renewing, and cancels each holder's [Lock.Context]. It
// releases no lock, because a job may still run, so [Lock.Release] goes on working. All other calls
// return [ErrClosed]. Each goroutine and connection ends with its current request.
func (c *Cluster) Close() {
	c.end()
	for _, each := range c.nodes {
		each.isClosed.Store(true)
		each.tidyUp()
	}
}

// checkName returns the error that keeps a sequence, a lock or a series from sending requests.
func (c *Cluster) checkName(name string) error {
	if c.err == nil && name == "" {
		return invalid("the name is empty")
	}
	return c.err
}

// ask follows the rules under "When to ask another node" in docs/reference/libraries.md.
func (c *Cluster) ask(ctx context.Context, r *request) (*reply, error) {
	if err := c.admitFirst(ctx, r); err != nil {
		return nil, err
	}
	size, began := len(c.nodes), time.Now()
	n, failed, pause := or(r.first, c.nodes[c.preference.first()]), failures{nodes: size}, minPause
	for ; ; n = c.nodes[(n.index+1)%size] {
		answer, err := c.askNode(ctx, n, r)
		isFinal := err == nil || err == ErrClosed || isDecision(err)
		if !isFinal && (ctx.Err() == nil || n.noteAbandoned(began)) {
			c.preference.move(n.index, (n.index+1)%size)
		}
		if r.slots != nil {
			<-r.slots
		}
		if isFinal {
			return answer, err
		}
		limit := c.config.RetryFor
		if failed.count+1 >= size && failed.count+1 >= minAttempts {
			limit = least(limit, or(r.retryFor, forever))
		}
		if final := failed.add(err, time.Since(began) >= limit); final != nil && ctx.Err() == nil {
			return nil, final
		}
		if failed.count%size == 0 {
			sleep(ctx, pause)
			pause = least(2*pause, maxPause)
		}
		if ctx.Err() != nil || r.slots != nil && takeSlot(ctx, r.slots) != nil {
			return nil, fmt.Errorf("%w, after: %v", ctx.Err(), err)
		}
	}
}

// admitFirst gets a slot. It fails during a long outage, or a queue of thousands would take hours
// to end, one timeout after the other.
func (c *Cluster) admitFirst(ctx context.Context, r *request) error {
	called := time.Now()
	if err := ctx.Err(); err != nil || r.slots == nil {
		return err
	}
	if err := takeSlot(ctx, r.slots); err != nil {
		return err
	}
	outage := least(time.Since(called), time.Since(*c.served.Load()))
	if outage <= c.config.RetryFor || outage/time.Duration(len(c.nodes)) <= c.config.Timeout {
		return nil
	}
	<-r.slots
	return unavailable("no node has served the requests before this one%s", c.config.source)
}

// askNode makes one attempt. It returns an *Unavailable if the same node may soon do better.
func (c *Cluster) askNode(ctx context.Context, n *node, r *request) (*reply, error) {
	if c.life.Err() != nil && r.method != "DELETE" {
		return nil, ErrClosed
	}
	answer := &reply{sent: time.Now(), node: n}
	response, body, err := n.exchange(ctx, r, least(c.config.Timeout, or(r.timeout, forever))+r.wait)
	// After a first response the CA file is right, and the URL may lead to other nodes too.
	if err != nil && isUntrusted(err) && c.served.Load().IsZero() {
		return nil, &Refusal{Status: statusUntrusted,
			Text: fmt.Sprintf("%s: %v%s. Check TICKETD_TLS_CA or CAFile", n.url, err, c.config.source)}
	}
	if err != nil {
		return nil, unavailable("%s: %w%s", n.url, err, c.config.source)
	}
	now, status := time.Now(), response.StatusCode
	if isOutage(status) || r.mayBeRedirected && (status == 301 || status == 307 || status == 308) {
		refusal := n.refusalOf(status, body)
		if refusal.isFromCluster() {
			return nil, refusal
		}
		outage := unavailable("%s: %v%s", n.url, refusal, c.config.source)
		if refusal.Name != "" {
			outage.Reason = refusal
		}
		return nil, outage
	}
	if c.served.Store(&now); status != http.StatusOK {
		return nil, n.refusalOf(status, body)
	}
	if json.Unmarshal(body, answer) != nil || !r.isExpected(answer) {
		return nil, unavailable("%s: unexpected response: %s%s", n.url, n.excerpt(status, body), c.config.source)
	}
	answer.isReplayed = response.Header.Get("Idempotency-Replayed") == "true"
	return answer, nil
}

func (c *Cluster) warn(format string, values ...any) {
	c.config.Logger.Printf("ticketd: "+format, values...)
}

func takeSlot(ctx context.Context, slots chan<- struct{}) error {
	select {
	case slots <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// sleep reports whether ctx has lasted.
func sleep(ctx context.Context, duration time.Duration) bool {
	timer := time.NewTimer(duration)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// failures has the failed attempts of one request. Each may concern only its node.
type failures struct {
	nodes, count int
	refusal      *Refusal // The first one.
	doubt        error    // A failure that may have had an effect.
	explained    error    // It says more than the silence of another node.
	explainedAt  int
}

// add returns the error of the call, or nil to go on. After a refusal, the other nodes get their
// turn. Another round needs a node that has asked for patience, so that a dead one does not delay
// the news of a wrong token.
func (f *failures) add(err error, isLate bool) error {
	f.count++
	var outage *Unavailable
	var refusal *Refusal
	if errors.As(err, &refusal) {
		f.refusal = or(f.refusal, refusal)
	} else if errors.As(err, &outage) && outage.Reason != nil {
		f.explained, f.explainedAt = err, f.count
	}
	if refusal == nil || refusal.Status >= 500 && refusal.Status != f.refusal.Status {
		f.doubt = err
	}
	endsRound := f.count%f.nodes == 0
	isRefused := f.refusal != nil && endsRound && f.count-f.explainedAt >= f.nodes
	switch {
	case !isRefused && !(isLate && (endsRound || refusal == nil)):
		return nil
	case !isRefused && f.explained != nil:
		return f.explained
	case f.refusal == nil:
		return err
	case f.doubt != nil:
		f.refusal.Retry = true
		f.refusal.Text += "; another attempt may have taken effect: " + f.doubt.Error()
		if f.refusal.Details != nil {
			f.refusal.Details["retry"], f.refusal.Details["done"] = true, "unknown"
		}
	}
	return f.refusal
}
