package ticketd

import (
	"sync"
	"time"
)

const minReturnInterval, maxReturnInterval = 10 * time.Second, 10 * time.Minute

// preference chooses the node with which a request begins. It moves on when that node fails, and
// returns once an earlier node is ready. Requests trigger the search, so an idle client sends nothing.
type preference struct {
	nodes []*node

	mutex             sync.Mutex
	index, returnedTo int
	// interval doubles with each return, until one lasts. A ready node may still refuse requests.
	interval time.Duration
	since    time.Time
}

func (p *preference) first() int {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if time.Since(p.since) >= p.interval {
		if p.since = time.Now(); p.index == p.returnedTo {
			p.interval = minReturnInterval
		}
		go p.search(p.index)
	}
	return p.index
}

// move does nothing unless from is the preferred node.
func (p *preference) move(from, to int) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if p.index == from && from != to {
		p.index, p.since = to, time.Now()
	}
}

func (p *preference) search(current int) {
	for index, each := range p.nodes[:current] {
		if each.isReady() {
			p.mutex.Lock()
			p.returnedTo, p.interval = index, least(2*p.interval, maxReturnInterval)
			p.mutex.Unlock()
			p.move(current, index)
			return
		}
	}
}
