package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/brokersim/brokersim"
	"github.com/brokersim/brokersim/cmd/internal/shell"
)

// securityFlags holds the flags of "brokersim up" for SASL, TLS and ACLs.
type securityFlags struct {
	sasl, unsecuredTokens bool
	mechanisms            []string
	users                 []string
	tlsDir                string
	mutualTLS             bool
	listeners             []string
	acls                  bool
	allow, deny           []string
	tokenPort             int // negative if disabled
	tokenSeconds          int32
}

func (s *securityFlags) add(cmd *cobra.Command, ports map[int]*int) {
	f := cmd.Flags()
	f.BoolVar(&s.sasl, "sasl", false, "make clients log in with PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER")
	f.StringSliceVar(&s.mechanisms, "mechanisms", nil, "like --sasl, but with only these mechanisms")
	f.StringArrayVar(&s.users, "user", nil, "user of SASL as name:password, or of --mtls as name; repeatable")
	f.BoolVar(&s.unsecuredTokens, "unsecured-tokens", false, "accept OAUTHBEARER tokens without a signature, so anyone can be any user")
	f.StringVar(&s.tlsDir, "tls", "", "accept only TLS; this directory gets the certificates and client properties")
	f.BoolVar(&s.mutualTLS, "mtls", false, "with --tls, also require a certificate of each client")
	f.StringSliceVar(&s.listeners, "secure", nil, "listeners that get SASL and TLS, such as CLIENTS or a --listener (default: all)")
	f.BoolVar(&s.acls, "acls", false, "let clients do only what an ACL allows; --allow and --deny include it")
	f.StringArrayVar(&s.allow, "allow", nil, "ACL that allows, such as 'ann read,write topic:orders'; repeatable")
	f.StringArrayVar(&s.deny, "deny", nil, "ACL that denies, such as '* write topic:audit-*'; repeatable")
	optionalPort{&s.tokenPort, cmd, ports, 0}.add("token-endpoint", "serve OAuth tokens to the users, on 127.0.0.1 (default port: a free one)")
	f.Int32Var(&s.tokenSeconds, "token-seconds", 3600, "how long the tokens of --token-endpoint are valid")
}

func (s *securityFlags) hasSASL() bool { return s.sasl || len(s.mechanisms) > 0 }

func (s *securityFlags) check() error {
	switch {
	case s.mutualTLS && s.tlsDir == "":
		return errors.New("--mtls needs --tls DIR, which gets the clients' certificates")
	case len(s.listeners) > 0 && !s.hasSASL() && s.tlsDir == "":
		return errors.New("--secure needs --sasl or --tls")
	case len(s.users) > 0 && !s.hasSASL() && !s.mutualTLS:
		return errors.New("--user needs --sasl or --mtls")
	case s.tokenPort >= 0 && !s.sasl && !slices.ContainsFunc(s.mechanisms, func(m string) bool { return strings.EqualFold(m, "OAUTHBEARER") }):
		return errors.New("--token-endpoint needs --sasl, with the mechanism OAUTHBEARER")
	case s.tokenPort >= 0 && s.tokenSeconds < 1:
		return fmt.Errorf("--token-seconds %d: a token is valid for at least 1 second", s.tokenSeconds)
	}
	return nil
}

func (s *securityFlags) options() (opts []brokersim.Option, err error) {
	if err := s.check(); err != nil {
		return nil, err
	}
	var ofListener []brokersim.Option
	if s.hasSASL() {
		ofListener = append(ofListener, brokersim.SASL(s.mechanisms...))
		for _, text := range s.users {
			name, password, _ := strings.Cut(text, ":")
			if name == "" || password == "" {
				return nil, errors.New("--user: with SASL, want name:password, such as ann:secret")
			}
			opts = append(opts, brokersim.User(name, password))
		}
	}
	if s.tlsDir != "" {
		ofListener, opts = append(ofListener, brokersim.TLS()), append(opts, brokersim.AuthorityDir(s.tlsDir))
	}
	if s.mutualTLS {
		ofListener = append(ofListener, brokersim.MutualTLS())
	}
	if len(s.listeners) == 0 {
		opts = append(opts, ofListener...)
	}
	for _, name := range s.listeners {
		opts = append(opts, brokersim.OnListener(strings.TrimSpace(name), ofListener...))
	}
	if s.unsecuredTokens {
		opts = append(opts, brokersim.UnsecuredTokens())
	}
	var acls []brokersim.ACL
	for i, text := range slices.Concat(s.allow, s.deny) {
		words := strings.Fields(text)
		if !shell.IsACL(words) || slices.ContainsFunc(words, func(word string) bool { return word[0] == '"' || word[0] == '\'' }) {
			if words, err = shell.SplitWords(text); err != nil {
				return nil, fmt.Errorf("the ACL %.80q: %w", text, err)
			}
		}
		a, ok := shell.ParseACL(words, i >= len(s.allow))
		if !ok {
			return nil, fmt.Errorf("the ACL %.80q: want %s, such as 'ann read,write topic:orders'", text, shell.ACLParams)
		}
		acls = append(acls, a)
	}
	if s.acls || acls != nil {
		opts = append(opts, brokersim.ACLs(acls...))
	}
	return opts, nil
}

// serve starts the token endpoint, whose URL it returns, and writes the clients' files. stop is never nil.
func (s *securityFlags) serve(ctx context.Context, c *brokersim.Cluster) (tokenURL string, stop func(), err error) {
	if tokenURL, stop, err = s.serveTokens(ctx, c); err != nil {
		return "", stop, err
	}
	if err := s.writeClientFiles(c, tokenURL); err != nil {
		return "", stop, fmt.Errorf("--tls: %w", err)
	}
	return tokenURL, stop, nil
}

func (s *securityFlags) serveTokens(ctx context.Context, c *brokersim.Cluster) (tokenURL string, stop func(), err error) {
	stop = func() {}
	if s.tokenPort < 0 {
		return "", stop, nil
	}
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", fmt.Sprintf("127.0.0.1:%d", s.tokenPort))
	if err != nil {
		return "", stop, fmt.Errorf("--token-endpoint %d: %w; choose another port, or omit it to get a free one", s.tokenPort, err)
	}
	server, done := &http.Server{Handler: c.TokenHandler(time.Duration(s.tokenSeconds) * time.Second), ReadTimeout: 30 * time.Second, MaxHeaderBytes: 64 << 10}, make(chan struct{})
	go func() {
		defer close(done)
		_ = server.Serve(l) // it ends with Close
	}()
	return "http://" + l.Addr().String() + "/token", func() { server.Close(); <-done }, nil
}

// warnIfExposed prints one line if other machines can reach the ZooKeeper ports, and one if they can reach a listener
// that does not authenticate its clients.
func (u up) warnIfExposed(c *brokersim.Cluster, errs io.Writer) {
	if ip, err := netip.ParseAddr(u.zooKeeperListen); err == nil && !ip.IsLoopback() {
		printWarning(errs, "writes through the ZooKeeper ports on %s bypass Kafka's ACLs: anyone who can reach them can create and delete topics and change configs", ip)
	}
	for i, name := range c.Listeners() {
		hosts := u.listen
		if i > 0 {
			if _, own, ok := strings.Cut(u.listeners[i-1], "@"); ok {
				hosts = strings.Split(own, ",")
			}
		}
		protocol, mechanisms := c.SecurityProtocol(name)
		forgeable := u.security.unsecuredTokens && slices.Contains(mechanisms, "OAUTHBEARER")
		if mechanisms != nil && !forgeable || protocol != "PLAINTEXT" && u.security.mutualTLS {
			continue
		}
		for _, host := range hosts {
			if ip, err := netip.ParseAddr(host); err == nil && !ip.IsLoopback() {
				printWarning(errs, "listener %s on %s accepts anyone who can reach it; see --sasl and --mtls", name, host)
				return
			}
		}
	}
}
