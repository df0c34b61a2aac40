package ticketd

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"strconv"
	"sync/atomic"
	"time"
)

const (
	errNotLockHolder Named = "not-lock-holder"
	errQueueFull     Named = "lock-queue-full"

	maxTTL = 30 * 24 * time.Hour

	// Polls overlap, at different nodes. Each keeps the waiter's place for placeTime, and is
	// answered after half of that time. After two silent nodes, a third is still in time.
	pollInterval = 3 * time.Second
	placeTime    = 4 * pollInterval
	// A take may arrive after its owner has died. So it asks for at most this long, and a renewal
	// asks for the rest.
	maxGrant        = 10 * time.Second
	maxLateReplies  = 3
	warningInterval = 10 * time.Second
)

// owner sends the requests of one turn at a lock.
type owner struct {
	cluster        *Cluster
	name, id, text string
	ttl, hold      time.Duration
	holdEnd        atomic.Pointer[time.Time] // No request may free the lock before this time.
	waits          bool
	warned         time.Time
	polls          atomic.Int64
	isDone         atomic.Bool // The owner has given up, or has released the lock.
}

type outcome struct {
	grant *reply
	err   error
}

func (o *owner) acquire(ctx context.Context, options []LockOption) (*Lock, error) {
	for _, option := range options {
		option(o)
	}
	if err := o.cluster.checkName(o.name); err != nil {
		return nil, err
	}
	if o.ttl < time.Second || o.ttl > maxTTL {
		return nil, invalid("the time to live must be at least 1s, and at most 30 days, but is %v", o.ttl)
	}
	if o.hold < 0 || o.hold > maxTTL {
		return nil, invalid("hold must be from 0 to 30 days, but is %v", o.hold)
	}
	host, _ := os.Hostname() // only for people who read the status
	o.id = fmt.Sprintf("%s:%d:%s", host, os.Getpid(), randomText())
	for lateReplies := 0; lateReplies < maxLateReplies; {
		grant, err := o.take(ctx)
		if err == nil && (o.ttl > maxGrant || o.hold > 0 || !o.isFresh(grant)) {
			r := o.renewal(grant.Number, greatest(o.ttl, o.hold))
			r.first = grant.node
			grant, err = o.cluster.ask(ctx, r)
		}
		switch {
		case err == nil && o.isFresh(grant):
			holdEnd := time.Now().Add(o.hold)
			o.holdEnd.Store(&holdEnd)
			return newLock(o, grant), nil
		case err == nil || errors.Is(err, errNotLockHolder):
			lateReplies++
		case errors.Is(err, ErrLockHeld) && !o.waits:
			return nil, err
		case !o.goesOnAfter(err):
			return nil, o.giveUp(err)
		}
	}
	return nil, o.giveUp(unavailable("replies are too slow for the lock %q. Raise its time to live", o.name))
}

// isFresh counts from the request, because a wait has used an unknown part of the time to live.
func (o *owner) isFresh(grant *reply) bool { return time.Since(grant.sent) < o.ttl/3 }

// take tries once, or polls until the lock is granted.
func (o *owner) take(ctx context.Context) (*reply, error) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	outcomes := make(chan outcome)
	var open chan struct{} // The next poll begins with one of these slots. Nil until that poll is due.
	var next chan struct{} // Becomes open when that poll is due. Nil if it needs no shared slot.
	var due <-chan time.Time
	if o.waits { // Thousands of waiters that begin together would time out while they connect.
		open = o.cluster.newWaiters
	} else {
		go o.poll(ctx, 0, outcomes)
	}
	for polls := 0; ; {
		select {
		case open <- struct{}{}:
			go freeSoon(ctx, open)
			go o.poll(ctx, polls, outcomes)
			polls, open, next, due = polls+1, nil, nil, time.After(pollInterval)
		case <-due:
			open = or(next, make(chan struct{}, 1))
		case ended := <-outcomes:
			if !o.goesOnAfter(ended.err) {
				return ended.grant, ended.err
			}
			if errors.Is(ended.err, errQueueFull) {
				next = o.cluster.overflow
			}
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-o.cluster.life.Done():
			return nil, ErrClosed
		}
	}
}

// freeSoon frees the slot of a poll when the wait is over, or when the poll is probably in the queue.
func freeSoon(ctx context.Context, slots <-chan struct{}) {
	sleep(ctx, maxPause)
	<-slots
}

// goesOnAfter reports whether the owner keeps waiting, and warns of an outage.
func (o *owner) goesOnAfter(err error) bool {
	goesOn := o.waits && CanRetry(err)
	if goesOn && !errors.Is(err, ErrLockHeld) && time.Since(o.warned) >= warningInterval {
		o.cluster.warn("still waiting for the lock %q: %v", o.name, err)
		o.warned = time.Now()
	}
	return goesOn
}

// poll reports its outcome while ctx lasts, and gives back what it has got too late.
func (o *owner) poll(ctx context.Context, count int, outcomes chan<- outcome) {
	r := o.request("POST", "ttl_ms", milliseconds(least(o.ttl, maxGrant)), "text", o.text)
	r.polls, r.slots = &o.polls, o.cluster.calls
	if o.waits {
		r.target += "&wait_ms=" + milliseconds(placeTime)
		r.slots, r.wait, r.timeout = nil, placeTime/2, pollInterval
		r.first = o.cluster.nodes[(o.cluster.preference.first()+count)%len(o.cluster.nodes)]
	}
	grant, err := o.cluster.ask(ctx, r)
	if o.isDone.Load() && (err == nil || errors.Is(err, ErrLockHeld)) {
		o.giveBack(or(grant, &reply{}).Number)
	}
	select {
	case outcomes <- outcome{grant, err}:
	case <-ctx.Done():
	}
}

// giveUp leaves the queue, and returns err. If the nodes are silent, it goes on in the background.
func (o *owner) giveUp(err error) error {
	if o.isDone.Store(true); o.polls.Load() > 0 {
		left, hasLeft := context.WithCancel(context.Background())
		go func() {
			defer hasLeft()
			o.giveBack(0)
		}()
		sleep(left, o.cluster.config.Timeout/3)
	}
	return err
}

// giveBack releases the lock. With the number 0 it leaves the queue, and releases the lock if the
// owner has got it.
func (o *owner) giveBack(number int64) {
	if end := o.holdEnd.Load(); end != nil && time.Until(*end) > 0 {
		if time.Until(*end) < o.ttl {
			go o.giveBackAt(*end, number)
		}
		return
	}
	r := o.request("DELETE", "number", decimal(number))
	if r.isExpected = func(it *reply) bool { return it.Held != nil }; number != 0 {
		r.retryFor = o.ttl
	}
	_, err := o.cluster.ask(context.Background(), r)
	var refusal *Refusal
	if errors.As(err, &refusal) && refusal.Name == "fencing-number-missing" && number == 0 {
		lock, _ := refusal.Details["lock"].(map[string]any)
		if number, _ = strconv.ParseInt(fmt.Sprint(lock["number"]), 10, 64); number != 0 {
			o.giveBack(number)
		}
	} else if number != 0 && err != nil && !errors.Is(err, errNotLockHolder) {
		o.cluster.warn("the lock %q was not released, and will expire: %v", o.name, err)
	}
}

// giveBackAt is for a renewal that may reach beyond the hold, and would then block the next run.
func (o *owner) giveBackAt(holdEnd time.Time, number int64) {
	if sleep(o.cluster.life, time.Until(holdEnd)) {
		o.giveBack(number)
	}
}

func (o *owner) renewal(number int64, ttl time.Duration) *request {
	return o.request("PUT", "number", decimal(number), "ttl_ms", milliseconds(ttl))
}

func (o *owner) request(method string, pairs ...string) *request {
	return &request{method: method, retryFor: pollInterval,
		target:     targetOf([]string{"lock", o.name}, append([]string{"owner", o.id}, pairs...)...),
		isExpected: func(it *reply) bool { return it.Owner == o.id && it.Number > 0 }}
}

func milliseconds(d time.Duration) string { return decimal((d + time.Millisecond - 1).Milliseconds()) }

func randomText() string {
	var random [16]byte
	if _, err := rand.Read(random[:]); err != nil {
		panic(err) // as crypto/rand itself does since Go 1.24
	}
	return fmt.Sprintf("%x", random)
}
