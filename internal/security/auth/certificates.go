package auth

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"slices"
	"sync"
)

// The flaws that a certificate can be given.
const (
	Expired          = "expired"
	WrongHost        = "wrong-host"
	UnknownAuthority = "unknown-authority"
)

func checkFlaw(flaw string) error {
	if flaw != Expired && flaw != WrongHost && flaw != UnknownAuthority {
		return fmt.Errorf("%q is not a flaw of a certificate; there are %s, %s and %s", flaw, Expired, WrongHost, UnknownAuthority)
	}
	return nil
}

// Certificates issues the certificates of one cluster. Its methods are safe for concurrent use.
type Certificates struct {
	authority *authority

	mu    sync.Mutex
	flaws map[string][]string // of the brokers' certificates, by node
}

// NewCertificates creates a certificate authority. If dir is not nil, the authority is kept there.
func NewCertificates(dir *string) (c *Certificates, err error) {
	c = &Certificates{flaws: map[string][]string{}}
	if dir != nil {
		c.authority, err = openAuthority(*dir)
	} else {
		c.authority, err = newAuthority()
	}
	return c, err
}

// Trusted returns a pool with the authority's certificate.
func (c *Certificates) Trusted() *x509.CertPool {
	pool := x509.NewCertPool()
	pool.AddCert(c.authority.root.Leaf)
	return pool
}

// Issue returns a certificate with the subject CN=name, for a client or for a server on the given hosts.
func (c *Certificates) Issue(name string, hosts, flaws []string) (_ tls.Certificate, err error) {
	for _, flaw := range flaws {
		if err := checkFlaw(flaw); err != nil {
			return tls.Certificate{}, err
		}
	}
	signer := c.authority
	if slices.Contains(flaws, UnknownAuthority) {
		if signer, err = newAuthority(); err != nil {
			return tls.Certificate{}, err
		}
	}
	if hosts != nil && slices.Contains(flaws, WrongHost) {
		hosts = []string{"wrong-host.invalid"}
	}
	return signer.issue(name, hosts, slices.Contains(flaws, Expired))
}

// AddFlaw gives a node's certificates a flaw until heal is called, which must happen at most once.
func (c *Certificates) AddFlaw(node, flaw string) (heal func(), err error) {
	if err := checkFlaw(flaw); err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.flaws[node] = append(c.flaws[node], flaw)
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		i := slices.Index(c.flaws[node], flaw)
		c.flaws[node] = slices.Delete(c.flaws[node], i, i+1)
	}, nil
}

// ServerConfig returns the TLS config of one of a node's listeners. The certificate is made at the first handshake, when
// the advertised host is known. Sessions are not resumed, so that every new connection sees the current certificate.
func (c *Certificates) ServerConfig(node string, advertised func() string, clientAuth tls.ClientAuthType) *tls.Config {
	issue := func(flaws []string) (*tls.Certificate, error) {
		hosts := []string{node, "localhost", "127.0.0.1", "::1"}
		if !slices.Contains(hosts, advertised()) {
			hosts = append(hosts, advertised())
		}
		cert, err := c.Issue(node, hosts, flaws)
		return &cert, err
	}
	valid := sync.OnceValues(func() (*tls.Certificate, error) { return issue(nil) })
	return &tls.Config{
		MinVersion: tls.VersionTLS12, ClientAuth: clientAuth, ClientCAs: c.Trusted(), SessionTicketsDisabled: true,
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
			c.mu.Lock()
			flaws := slices.Clone(c.flaws[node])
			c.mu.Unlock()
			if len(flaws) > 0 {
				return issue(flaws)
			}
			return valid()
		},
	}
}
