package ticketd

import (
	"context"
	"errors"
	"sync/atomic"
	"time"
)

var errLate = errors.New("no renewal in time")

// Lock is one turn at a lock. It renews itself until it is lost or released.
type Lock struct {
	// Number is the fencing number. Send it with each write.
	Number int64

	owner   *owner
	renewed atomic.Pointer[time.Time] // When the last successful request was sent.
	ctx     context.Context
	cancel  context.CancelFunc
}

// LockOption is an option of [Cluster.Lock] and [Cluster.TryLock].
type LockOption func(*owner)

// WithText sets up to 255 bytes for others to read, such as your address.
func WithText(text string) LockOption { return func(o *owner) { o.text = text } }

// WithHold keeps the lock for this long, even after a release or a crash, so that a machine with a
// late clock does not run a short job again. The limit is 30 days.
func WithHold(hold time.Duration) LockOption { return func(o *owner) { o.hold = hold } }

// Lock waits for its turn in the queue, also through outages, and takes the lock. The context
// limits only the wait. The lock expires ttl after its last renewal: from 1 s to 30 days.
func (c *Cluster) Lock(ctx context.Context, name string, ttl time.Duration, options ...LockOption) (*Lock, error) {
	return (&owner{cluster: c, name: name, ttl: ttl, waits: true}).acquire(ctx, options)
}

// TryLock is like [Cluster.Lock], but returns [ErrLockHeld] instead of waiting.
func (c *Cluster) TryLock(ctx context.Context, name string, ttl time.Duration, options ...LockOption) (*Lock, error) {
	return (&owner{cluster: c, name: name, ttl: ttl}).acquire(ctx, options)
}

func newLock(o *owner, grant *reply) *Lock {
	l := &Lock{Number: grant.Number, owner: o}
	l.ctx, l.cancel = context.WithCancel(o.cluster.life)
	l.renewed.Store(&grant.sent)
	go l.keepRenewing(time.Since(grant.sent))
	return l
}

// Held reports whether you may go on working. It reads the clock, so it is right after a freeze too.
// If renewals fail, the lock counts as lost while a third of its time to live is left.
func (l *Lock) Held() bool {
	if l.trustLeft() <= 0 {
		l.cancel()
	}
	return l.ctx.Err() == nil
}

// Context is canceled when the lock is lost or released, or when the cluster is closed. After a
// freeze, that takes a moment.
func (l *Lock) Context() context.Context { return l.ctx }

// Release cancels [Lock.Context], and frees the lock. It never shortens a hold. A failure is only
// logged, because the lock expires by itself. Further calls do nothing.
func (l *Lock) Release() {
	wasDone := l.owner.isDone.Swap(true)
	if l.cancel(); !wasDone {
		l.owner.giveBack(l.Number)
	}
}

func (l *Lock) trustLeft() time.Duration { return l.owner.ttl*2/3 - time.Since(*l.renewed.Load()) }

func (l *Lock) keepRenewing(roundTrip time.Duration) {
	interval := least(l.owner.ttl/6, 10*time.Second)
	pause, failure := interval-roundTrip, errLate
	for sleep(l.ctx, least(pause, l.trustLeft())) && l.Held() {
		ctx, cancel := context.WithTimeout(l.ctx, l.trustLeft())
		r := l.owner.renewal(l.Number, l.owner.ttl)
		r.slots, r.timeout = l.owner.cluster.renewals, greatest(interval, 2*roundTrip)
		renewal, err := l.owner.cluster.ask(ctx, r)
		cancel()
		switch {
		case err == nil && l.Held():
			l.renewed.Store(&renewal.sent)
			roundTrip = time.Since(renewal.sent)
			pause, failure = interval-roundTrip, errLate
		case errors.Is(err, errNotLockHolder):
			l.cancel()
			failure = err
		case CanRetry(err):
			pause, failure = maxPause, err
		case err != nil:
			pause, failure = interval, err
		}
	}
	// The holder may have seen the loss first, and released the lock because of it.
	if !l.owner.isDone.Load() && l.owner.cluster.life.Err() == nil || l.trustLeft() <= 0 {
		l.owner.cluster.warn("lost the lock %q: %v", l.owner.name, failure)
	}
}
