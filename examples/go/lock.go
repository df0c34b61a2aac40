package ticketd

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log"
	"net/http"
	"net/url"
	"sync/atomic"
	"time"
)

// Lock is one turn at a lock. It renews itself until it is lost or released.
type Lock struct {
	Number int64 // The fencing number. Send it with each write.

	cluster *Cluster
	path    string
	ttl     time.Duration
	renewed atomic.Pointer[time.Time] // When the last successful request was sent.
	ctx     context.Context
	cancel  context.CancelFunc
}

// Lock waits in the queue, and takes the lock. The context limits only the wait.
func (c *Cluster) Lock(ctx context.Context, name string, ttl time.Duration) (*Lock, error) {
	if ttl < time.Second {
		return nil, fmt.Errorf("the time to live must be at least 1s, not %v", ttl)
	}
	owner := make([]byte, 16)
	if _, err := rand.Read(owner); err != nil {
		return nil, err
	}
	path := fmt.Sprintf("/lock/%s?owner=%x", url.PathEscape(name), owner)
	for poll := 1; ; poll++ {
		sent := time.Now()
		take := fmt.Sprintf("%s&ttl_ms=%d&wait_ms=4000&poll=%d", path, ttl.Milliseconds(), poll)
		number, err := c.send(ctx, http.MethodPost, take, 5*time.Second, retryFor)
		var refusal *Refusal
		if errors.As(err, &refusal) && refusal.Status == http.StatusConflict {
			continue
		}
		if err != nil {
			return nil, err
		}
		if time.Since(sent) > ttl/3 {
			continue // Little time may be left. Another take renews the lock.
		}
		l := &Lock{Number: number, cluster: c, path: fmt.Sprintf("%s&number=%d", path, number), ttl: ttl}
		l.ctx, l.cancel = context.WithCancel(context.Background())
		l.renewed.Store(&sent)
		go l.renew()
		return l, nil
	}
}

// Held reports whether you may go on working. It reads the clock, so it is right after a freeze too.
func (l *Lock) Held() bool {
	if l.timeLeft() <= 0 {
		l.cancel()
	}
	return l.ctx.Err() == nil
}

// Context is canceled when the lock is lost or released. After a freeze, that takes a moment.
func (l *Lock) Context() context.Context { return l.ctx }

// Release frees the lock. If that fails, the lock expires.
func (l *Lock) Release() {
	l.cancel()
	_, _ = l.cluster.send(context.Background(), http.MethodDelete, l.path, time.Second, 3*time.Second)
}

// timeLeft reserves a third of the time to live, in which the holder can stop.
func (l *Lock) timeLeft() time.Duration { return l.ttl*2/3 - time.Since(*l.renewed.Load()) }

func (l *Lock) renew() {
	path := fmt.Sprintf("%s&ttl_ms=%d", l.path, l.ttl.Milliseconds())
	for {
		select {
		case <-l.ctx.Done():
			return
		case <-time.After(l.ttl/6 - time.Since(*l.renewed.Load())):
		}
		sent := time.Now()
		if _, err := l.cluster.send(l.ctx, http.MethodPut, path, l.ttl/6, l.timeLeft()); err != nil {
			if l.ctx.Err() == nil {
				l.cancel()
				log.Printf("lost %s: %v", l.path, err)
			}
			return
		}
		l.renewed.Store(&sent)
	}
}
