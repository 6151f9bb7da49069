package transactions

import (
	"context"
	"net"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// peers carries requests to brokers. This broker is one of them, so that a fault that names a request catches
// all of them. Each request has a connection to itself: none waits behind another, and no goroutine has to
// pass it on.
type peers struct {
	cfg Config
	ctx context.Context // ends with this broker

	mu    sync.Mutex // a leaf
	image *metadata.Image
	byID  map[int32]*peer
}

// A peer is a broker under one registration, until it is fenced.
type peer struct {
	epoch int64
	alive context.Context // its end closes all connections
	end   context.CancelFunc
	idle  chan *wire.Client
}

// keptIdle is how many connections to a broker are kept for later requests.
const keptIdle = 32

// do sends a request and waits for its answer, for as long as patience allows and the cluster has not given
// the broker up. After an error the request may still take effect.
func (p *peers) do(broker int32, req kmsg.Request, patience time.Duration) (kmsg.Response, error) {
	to := p.peer(broker)
	var client *wire.Client
	select {
	case client = <-to.idle:
	default:
		dial := func(ctx context.Context) (net.Conn, error) { return p.cfg.Dial(ctx, broker) }
		client = wire.NewClient(wire.ClientConfig{Dial: dial, ClientID: p.cfg.Node, OneAtATime: true})
	}
	resp, err := client.DoWithin(to.alive, req, patience)
	select {
	case to.idle <- client:
	default:
		client.Release()
	}
	return resp, err
}

func (p *peers) peer(broker int32) *peer {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.byID[broker] == nil {
		to := &peer{idle: make(chan *wire.Client, keptIdle)}
		to.alive, to.end = context.WithCancel(p.ctx)
		b, ok := p.image.Broker(broker)
		if to.epoch = b.Epoch; !ok || b.Fenced { // the caller's image is a moment older
			to.end()
			return to
		}
		p.byID[broker] = to
	}
	return p.byID[broker]
}

// follow gives up the requests to brokers that the cluster has given up: others lead in their place.
func (p *peers) follow(im *metadata.Image) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.image = im
	for id, to := range p.byID {
		if b, ok := im.Broker(id); !ok || b.Fenced || b.Epoch != to.epoch {
			to.end()
			delete(p.byID, id)
		}
	}
}
