package ticketd

import (
	"context"
	"math"
)

const maxTimestampCount = 1000

// Timestamps issues ordered ids that are also the time, in microseconds since 1970. Keep it, like a
// [Sequence].
type Timestamps struct{ ids Sequence }

// Timestamps returns a source of timestamps, without a request. Pass the largest one that you have
// stored, or 0. While the cluster has not passed it, calls return [ErrSequenceBehind].
func (c *Cluster) Timestamps(highest int64) *Timestamps {
	t := &Timestamps{Sequence{cluster: c, max: math.MaxInt64, maxCount: maxTimestampCount,
		err: c.err, sending: make(chan struct{}, 1), highest: uint64(highest)}}
	if highest < 0 {
		t.ids.err = invalid("highest must be at least 0, but is %d", highest)
	}
	return t
}

// Next returns a timestamp that is larger than all that any client got before the call.
func (t *Timestamps) Next(ctx context.Context) (int64, error) { return t.ids.Next(ctx) }

// Take returns from 1 to 1,000 consecutive new timestamps.
func (t *Timestamps) Take(ctx context.Context, count int) (Range, error) {
	return t.ids.Take(ctx, count)
}
