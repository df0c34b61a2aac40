package ticketd

import (
	"context"
	"errors"
	"fmt"
	"math"
	"sync"
	"time"
)

const maxCount = 1_000_000

// Range has the consecutive ids from First to Last, including both.
type Range struct{ First, Last int64 }

// SequenceOption is an option of [Cluster.Sequence].
type SequenceOption func(*Sequence)

// WithCache fetches up to 1,000,000 ids ahead, which go on serving during an outage. Ids are then
// ordered only within one [Sequence].
func WithCache(size int) SequenceOption { return func(s *Sequence) { s.cacheSize = uint64(size) } }

// WithMax protects a narrow column: a larger id is refused with [ErrSequenceUsedUp].
func WithMax(id int64) SequenceOption { return func(s *Sequence) { s.max = id } }

// Sequence issues ids. Keep it: callers that wait together share one request, and each request
// names the largest id so far, so that a cluster that has lost data cannot repeat it.
type Sequence struct {
	cluster   *Cluster
	name      string // Empty for timestamps.
	max       int64
	maxCount  uint64
	cacheSize uint64
	err       error

	sending chan struct{} // Has a value while a request is under way. It guards highest.
	highest uint64

	mutex         sync.Mutex
	unsent        *group
	cached, spare span // The spare ids are the larger ones.
	isPrefetching bool
}

type span struct{ first, count uint64 }

// group has the callers that share a request. A caller joins only a group that has not been sent.
// So without a cache, its ids are larger than all that any process got before the call.
type group struct {
	span
	err     error
	done    chan struct{}
	waiting sync.WaitGroup
}

// Sequence returns a sequence, without a request. Pass the largest id that you have stored, or 0.
// If the sequence has not reached that id, its calls return [ErrSequenceBehind].
func (c *Cluster) Sequence(name string, highest int64, options ...SequenceOption) *Sequence {
	s := &Sequence{cluster: c, name: name, max: math.MaxInt64, maxCount: maxCount,
		err: c.checkName(name), sending: make(chan struct{}, 1), highest: uint64(highest)}
	for _, option := range options {
		option(s)
	}
	if highest < 0 || s.max < 1 || s.cacheSize > maxCount {
		s.err = invalid("highest must be at least 0, max at least 1, and the cache from 0 to %d, "+
			"but they are %d, %d and %d", maxCount, highest, s.max, int64(s.cacheSize))
	}
	return s
}

// Next returns a new id, which is never 0.
func (s *Sequence) Next(ctx context.Context) (int64, error) {
	ids, err := s.Take(ctx, 1)
	return ids.First, err
}

// Take returns from 1 to 1,000,000 consecutive new ids.
func (s *Sequence) Take(ctx context.Context, count int) (Range, error) {
	if s.err != nil {
		return Range{}, s.err
	}
	if count < 1 || uint64(count) > s.maxCount {
		return Range{}, invalid("count must be from 1 to %d, but is %d", s.maxCount, count)
	}
	first, err := s.take(ctx, uint64(count))
	if err != nil {
		return Range{}, err
	}
	last := first + uint64(count) - 1
	if last > uint64(s.max) {
		return Range{}, conflict(ErrSequenceUsedUp, "sequence %q has reached %d, which is above "+
			"your max of %d. Widen the column, and raise max", s.name, last, s.max)
	}
	return Range{int64(first), int64(last)}, nil
}

func (s *Sequence) take(ctx context.Context, count uint64) (uint64, error) {
	if first := s.takeCached(count); first != 0 {
		return first, nil
	}
	g, offset := s.join(count)
	select {
	case s.sending <- struct{}{}:
		defer func() { <-s.sending }()
		g.waiting.Done()
		if err := s.serve(ctx, g); err != nil {
			return 0, err
		}
		// Let the others wake up first. Those that call again then share the next request, instead
		// of missing it by microseconds.
		g.waiting.Wait()
	case <-g.done:
		g.waiting.Done()
	case <-ctx.Done():
		g.waiting.Done()
		return 0, ctx.Err()
	}
	return g.first + offset, g.err
}

func (s *Sequence) join(count uint64) (g *group, offset uint64) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.unsent == nil || s.unsent.count+count > s.maxCount {
		s.unsent = &group{done: make(chan struct{})}
	}
	s.unsent.count += count
	s.unsent.waiting.Add(1)
	return s.unsent, s.unsent.count - count
}

// serve finishes the group, unless ctx ends first. Then the group's next caller sends it again.
func (s *Sequence) serve(ctx context.Context, g *group) error {
	s.mutex.Lock()
	if s.unsent == g {
		s.unsent = nil
	}
	s.mutex.Unlock()
	if g.first = s.takeCached(g.count); g.first == 0 {
		ids, err := s.fetch(ctx, least(g.count+s.cacheSize, s.maxCount))
		if err != nil && ctx.Err() != nil {
			return err
		}
		if g.first, g.err = ids.first, err; err == nil {
			s.mutex.Lock() // older ids would now be out of order
			s.cached, s.spare = span{ids.first + g.count, ids.count - g.count}, span{}
			s.mutex.Unlock()
		}
	}
	close(g.done)
	return nil
}

// takeCached returns 0 if the cache is too short.
func (s *Sequence) takeCached(count uint64) uint64 {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.cached.count < count && count <= s.spare.count {
		s.cached, s.spare = s.spare, span{}
	}
	if s.cached.count < count {
		return 0
	}
	s.cached = span{s.cached.first + count, s.cached.count - count}
	if s.isLow() && !s.isPrefetching {
		s.isPrefetching = true
		go s.prefetch()
	}
	return s.cached.first - count
}

func (s *Sequence) isLow() bool { return s.spare.count == 0 && 2*s.cached.count <= s.cacheSize }

func (s *Sequence) prefetch() {
	err := s.fetchSpare()
	if err != nil && err != ErrClosed {
		s.cluster.warn("cannot refill a cache of ids: %v", err)
		sleep(s.cluster.life, time.Second)
	}
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.isPrefetching = err == nil && s.isLow() // callers may have used the new ids already
	if s.isPrefetching {
		go s.prefetch()
	}
}

func (s *Sequence) fetchSpare() error {
	s.sending <- struct{}{}
	defer func() { <-s.sending }()
	s.mutex.Lock()
	isLow := s.isLow()
	s.mutex.Unlock()
	if !isLow { // a caller's own request has refilled the cache
		return nil
	}
	ids, err := s.fetch(context.Background(), s.cacheSize)
	s.mutex.Lock()
	defer s.mutex.Unlock()
	s.spare = ids
	return err
}

// fetch skips the id 0, with which a new sequence begins, because ORMs read it as "not saved".
func (s *Sequence) fetch(ctx context.Context, count uint64) (span, error) {
	for {
		ids, err := s.ask(ctx, count)
		if err != nil || ids.first != 0 {
			return ids, err
		}
		next, err := s.ask(ctx, 1)
		if err != nil {
			return span{}, err
		}
		if next.first == count {
			return span{1, count}, nil
		}
	}
}

func (s *Sequence) ask(ctx context.Context, count uint64) (span, error) {
	path, source := []string{"seq", s.name}, "the sequence"
	if s.name == "" {
		path, source = []string{"timestamp"}, "the cluster"
	}
	answer, err := s.cluster.ask(ctx, &request{method: "POST", slots: s.cluster.calls, mayBeRedirected: s.name != "",
		target:     targetOf(path, "count", decimal(count), "highest", decimal(s.highest)),
		isExpected: func(it *reply) bool { return it.First != nil && it.Count == count }})
	if err == nil && s.highest != 0 && *answer.First <= s.highest {
		err = conflict(ErrSequenceBehind, "%s is behind your application: it has issued "+
			"%d, so the node ignores `highest`. Upgrade ticketd", source, *answer.First)
	}
	var refusal *Refusal
	if errors.As(err, &refusal) {
		refusal.Text += s.noteOn(refusal)
	}
	if err != nil {
		return span{}, err
	}
	s.highest = *answer.First + count - 1
	return span{*answer.First, count}, nil
}

// noteOn returns facts about a refusal that the node cannot know, or "".
func (s *Sequence) noteOn(refusal *Refusal) string {
	switch {
	case refusal.Is(ErrSequenceBehind) && s.name != "":
		return fmt.Sprintf(". The sequence is %q, and your highest is %d", s.name, s.highest)
	case refusal.Is(ErrSequenceBehind):
		return fmt.Sprintf(". Your highest is %d", s.highest)
	case refusal.Name == "no-route" && s.name == "":
		return " (timestamps need ticketd 3.0: upgrade the nodes, or check their URLs)"
	}
	return ""
}
