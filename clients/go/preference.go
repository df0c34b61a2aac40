package ticketd

import (
	"sync"
	"time"
)

const minReturnInterval, maxReturnInterval = 10 * time.Second, 10 * time.Minute

// preference chooses the node with which a request begins: the one that has answered last, until a
// node earlier in the list is ready again. Requests trigger the search for that node, so an idle
// client sends nothing.
type preference struct {
	nodes []*node

	mutex             sync.Mutex
	index, returnedTo int
	// interval doubles with each return, until one lasts. A ready node may still refuse requests.
	interval             time.Duration
	searchAt, returnedAt time.Time
}

func (p *preference) first() int {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	return p.index
}

func (p *preference) moveTo(index int) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	p.index, p.searchAt = index, time.Now().Add(p.interval)
}

func (p *preference) noteAnswer(index int, sent time.Time) {
	p.mutex.Lock()
	defer p.mutex.Unlock()
	if sent.Before(p.returnedAt) { // a late reply must not undo the return
		return
	}
	if p.index = index; sent.After(p.searchAt) {
		if index == p.returnedTo {
			p.interval = minReturnInterval
		}
		p.searchAt = time.Now().Add(p.interval)
		go p.search(index)
	}
}

func (p *preference) search(end int) {
	for index, each := range p.nodes[:end] {
		if each.isReady() {
			p.mutex.Lock()
			defer p.mutex.Unlock()
			p.interval = least(2*p.interval, maxReturnInterval)
			p.index, p.returnedTo, p.returnedAt = index, index, time.Now()
			p.searchAt = p.returnedAt.Add(p.interval)
			return
		}
	}
}
