package ticketd

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"sync/atomic"
	"time"
)

// Sequence issues ids. Goroutines can share it.
type Sequence struct {
	cluster *Cluster
	name    string
	highest atomic.Int64
}

// Sequence needs the largest id in your table, or 0 if the table is empty.
func (c *Cluster) Sequence(name string, highest int64) *Sequence {
	s := &Sequence{cluster: c, name: name}
	s.highest.Store(highest)
	return s
}

// Next returns a new id, which is never 0.
func (s *Sequence) Next(ctx context.Context) (int64, error) {
	highest := s.highest.Load()
	path := "/seq/" + url.PathEscape(s.name) + "?highest="
	if highest != 0 {
		path += strconv.FormatInt(highest, 10)
	}
	id, err := s.cluster.send(ctx, http.MethodPost, path, 3*time.Second, retryFor)
	if err == nil && id == 0 { // A new sequence begins at 0, which ORMs read as "not saved".
		id, err = s.cluster.send(ctx, http.MethodPost, path, 3*time.Second, retryFor)
	}
	if err != nil {
		return 0, err
	}
	if id <= highest {
		return 0, &Refusal{http.StatusConflict, fmt.Sprintf(
			"the sequence is behind your id %d, and the node ignores that. Install ticketd 1.3.0 or later", highest)}
	}
	for id > highest && !s.highest.CompareAndSwap(highest, id) {
		highest = s.highest.Load()
	}
	return id, nil
}
