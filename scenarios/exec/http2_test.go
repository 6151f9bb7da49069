package exec

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/brokersim/brokersim/brokertest"
)

// An http2Wrapper stands for the Transport of golang.org/x/net/http2. From Go 1.27 on, that registers itself with an
// empty http.Transport, and passes its requests to it.
type http2Wrapper struct{ *http.Transport }

func (w *http2Wrapper) Registered(t *http.Transport)           { w.Transport = t }
func (*http2Wrapper) HTTP2Config() http.HTTP2Config            { return http.HTTP2Config{} }
func (*http2Wrapper) DisableCompression() bool                 { return false }
func (*http2Wrapper) MaxHeaderListSize() int64                 { return 0 }
func (*http2Wrapper) IdleConnTimeout() time.Duration           { return 0 }
func (*http2Wrapper) ConnFromContext(context.Context) net.Conn { return nil }
func (*http2Wrapper) ExternalRoundTrip() bool                  { return false }

func (*http2Wrapper) DialFromContext(context.Context, string, string) (net.Conn, error) {
	return nil, errors.ErrUnsupported
}

func TestHTTP2_EachProcessKeepsOneConnection(t *testing.T) {
	replay(t, "", func(r *brokertest.Run) {
		server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
			fmt.Fprint(w, request.Proto, " from ", request.RemoteAddr)
		}))
		server.EnableHTTP2 = true
		server.StartTLS()
		defer server.Close()

		wrapper := &http2Wrapper{new(http.Transport)}
		wrapper.RegisterProtocol("http/2", wrapper)
		wrapper.CloseIdleConnections() // This sets up HTTP/2, and with it the TLS config.
		wrapper.TLSClientConfig.InsecureSkipVerify = true
		client := &http.Client{Transport: wrapper}

		var ann, annAgain, bob string
		<-r.Exec("ann", func() {
			ann = get(client, server.URL)
			annAgain = get(client, server.URL)
		})
		<-r.Exec("bob", func() { bob = get(client, server.URL) })
		assert.Contains(r, ann, "HTTP/2.0 from ")
		assert.Contains(r, bob, "HTTP/2.0 from ")
		assert.Equal(r, ann, annAgain)
		assert.NotEqual(r, ann, bob)
	})
}
