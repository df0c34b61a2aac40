// Package ticketd takes ids and locks from a ticketd cluster. Copy it into your module.
package ticketd

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
)

const retryFor = 15 * time.Second

// Refusal is a response with a 4xx status, as opposed to an outage.
type Refusal struct {
	Status int
	Text   string
}

func (r *Refusal) Error() string { return fmt.Sprintf("%d %s", r.Status, r.Text) }

// Cluster sends each request to a node that works. Goroutines can share it.
type Cluster struct {
	nodes     []string
	token     string
	transport *http.Transport // Unlike an http.Client, it follows no redirect.
	preferred atomic.Int32    // The index of the node to ask first.
}

// NewCluster needs the URLs of all nodes. The token may be empty, and trust may be nil.
func NewCluster(nodes []string, token string, trust *tls.Config) *Cluster {
	return &Cluster{nodes: nodes, token: strings.TrimSpace(token),
		transport: &http.Transport{TLSClientConfig: trust, MaxIdleConnsPerHost: 100}}
}

// send asks the nodes in turn, and returns the number in the response.
func (c *Cluster) send(ctx context.Context, method, path string, perNode, total time.Duration) (int64, error) {
	ctx, cancel := context.WithTimeout(ctx, total)
	defer cancel()
	refused := map[int32]bool{}
	for node := c.preferred.Load(); ; {
		number, err := c.ask(ctx, method, c.nodes[node]+path, perNode)
		if err == nil {
			return number, nil
		}
		// A 409 is the cluster's decision. Other refusals may come from one node's configuration.
		var refusal *Refusal
		if errors.As(err, &refusal) {
			refused[node] = true
			if refusal.Status == http.StatusConflict || len(refused) > len(c.nodes)/2 {
				return 0, err
			}
		}
		next := (node + 1) % int32(len(c.nodes))
		c.preferred.CompareAndSwap(node, next)
		select {
		case <-ctx.Done():
			return 0, fmt.Errorf("%w: the last attempt was at %s: %v", ctx.Err(), c.nodes[node], err)
		case <-time.After(50 * time.Millisecond):
			node = next
		}
	}
}

func (c *Cluster) ask(ctx context.Context, method, url string, timeout time.Duration) (int64, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, method, url, nil)
	if err != nil {
		return 0, err
	}
	if c.token != "" {
		request.Header.Set("Authorization", "Bearer "+c.token)
	}
	response, err := c.transport.RoundTrip(request)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	text := strings.TrimSpace(string(body))
	switch {
	case err != nil:
		return 0, err
	case response.StatusCode/100 == 4:
		return 0, &Refusal{response.StatusCode, text}
	case response.StatusCode != http.StatusOK:
		return 0, fmt.Errorf("%d %s", response.StatusCode, text)
	case method == http.MethodDelete:
		return 0, nil
	}
	return strconv.ParseInt(text, 10, 64)
}
