package transactions

import (
	"context"
	"errors"
	"net"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// peers carries requests to brokers, over one connection to each. This broker is one of them, so that a
// fault that names a request catches all of them.
type peers struct {
	cfg      Config
	patience time.Duration // after which a request is given up, with its connection

	mu   sync.Mutex      // a leaf
	byID map[int32]*peer // nil once closed
}

type peer struct {
	client *wire.Client
	epoch  int64           // the broker's, as last seen
	alive  context.Context // ends when the broker is fenced or registers again
	end    context.CancelFunc
}

var errSilent = errors.New("the broker does not answer")

func newPeers(cfg Config, patience time.Duration) *peers {
	return &peers{cfg: cfg, patience: patience, byID: map[int32]*peer{}}
}

// do sends a request and waits for its answer. After an error the request may still take effect.
func (p *peers) do(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	client, alive := p.to(broker)
	if client == nil {
		return nil, wire.ErrClientClosed
	}
	ctx, cancel := context.WithTimeoutCause(ctx, p.patience, errSilent)
	defer cancel()
	defer context.AfterFunc(alive, cancel)()
	resp, err := client.Do(ctx, req)
	if err != nil && errors.Is(context.Cause(ctx), errSilent) {
		client.Disconnect()
	}
	return resp, err
}

func (p *peers) to(broker int32) (*wire.Client, context.Context) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.byID == nil {
		return nil, nil
	}
	to := p.byID[broker]
	if to == nil {
		dial := func(ctx context.Context) (net.Conn, error) { return p.cfg.Dial(ctx, broker) }
		b, _ := p.cfg.Image().Broker(broker)
		to = &peer{client: wire.NewClient(wire.ClientConfig{Dial: dial, ClientID: p.cfg.Node}), epoch: b.Epoch}
		to.alive, to.end = context.WithCancel(context.Background())
		p.byID[broker] = to
	}
	return to.client, to.alive
}

// follow gives up the requests to brokers that the cluster has given up: others lead in their place.
func (p *peers) follow(im *metadata.Image) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for id, to := range p.byID {
		b, ok := im.Broker(id)
		lives := ok && !b.Fenced
		if (!lives || b.Epoch != to.epoch) && to.alive.Err() == nil {
			to.end()
			p.cfg.Join.Go(to.client.Disconnect)
		}
		if to.epoch = b.Epoch; lives && to.alive.Err() != nil {
			to.alive, to.end = context.WithCancel(context.Background())
		}
	}
}

func (p *peers) close() {
	p.mu.Lock()
	all := p.byID
	p.byID = nil
	p.mu.Unlock()
	for _, to := range all {
		to.end()
		to.client.Close()
	}
}
