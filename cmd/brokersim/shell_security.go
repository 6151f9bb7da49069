package main

import (
	"context"
	"errors"
	"net"
	"slices"
	"strings"

	"github.com/brokersim/brokersim"
)

// securityCommands returns the commands that change the users, ACLs and certificates of a secured cluster.
func securityCommands() []shellCommand {
	return []shellCommand{
		{"grant", "[deny] ACL", "create an ACL: grant ann read,write topic:orders", changeACL((*brokersim.Cluster).Grant)},
		{"revoke", "[deny] ACL", "delete an ACL: revoke ann write topic:orders", changeACL((*brokersim.Cluster).Revoke)},
		{"setpassword", "USER PASSWORD", "add a user, or change a password; open connections stay", setPassword},
		{"deleteuser", "USER", "delete a user's passwords; open connections stay", deleteUser},
		{"endsessions", "USER", "close the connections of a user, or of all for *", endSessions},
		{"badcert", "NODE FLAW", "present a certificate that is expired, wrong-host or unknown-authority", badCertificate},
		{"failtokens", "[TIME]", "the token endpoint is down, or slow by that time", failTokens},
	}
}

func changeACL(change func(*brokersim.Cluster, context.Context, ...brokersim.ACL) error) func(*commandParser) error {
	return func(p *commandParser) error {
		if len(p.words) == 1 { // the ACL is quoted as a whole, as for --allow
			p.splitNextWord()
		} else if split := splitAtSpaces(p.words); isACL(split) { // some of its words are quoted together
			p.words = split
		}
		deny := p.skip("deny")
		a, ok := parseACL(p.words, deny)
		if !ok {
			return errors.New("an ACL is " + aclParams + ", as in: " + p.command.name + " ann read,write topic:orders")
		}
		return change(p.c, p.ctx, a)
	}
}

// isACL reports whether words have the form of "[deny] ACL". A name with a space does not pass once it is split, because
// the third word is then no resource, or the fourth no address.
func isACL(words []string) bool {
	if len(words) > 0 && strings.EqualFold(words[0], "deny") {
		words = words[1:]
	}
	if len(words) == 4 && (words[3] == "*" || net.ParseIP(strings.Split(words[3], "/")[0]) != nil) {
		words = words[:3]
	}
	return len(words) == 3 && (strings.Contains(words[2], ":") || strings.EqualFold(words[2], "cluster"))
}

func (p *commandParser) user() string {
	name := p.next()
	if name == "" {
		p.failExpected("a user", "")
	}
	return name
}

func setPassword(p *commandParser) error {
	if len(p.words) == 1 { // the user and the password are quoted together
		p.words = splitAtSpaces(p.words)
	}
	if len(p.words) != 2 || slices.Contains(p.words, "") { // p.end would quote a part of the password
		return errors.New("usage: " + p.command.usage() + "; put a password with spaces in quotes")
	}
	return p.c.SetPassword(p.ctx, p.words[0], p.words[1])
}

func deleteUser(p *commandParser) error {
	name := p.user()
	if err := p.end(); err != nil {
		return err
	}
	return p.c.DeleteUser(p.ctx, name)
}

func endSessions(p *commandParser) error {
	name := p.user()
	err := p.end()
	if err == nil {
		p.c.EndSessions(name) // its event says how many there were
	}
	return err
}

func badCertificate(p *commandParser) error {
	b, flaw := p.broker(), oneOf(p, "expired, wrong-host or unknown-authority", map[string]brokersim.CertificateFlaw{
		"expired": brokersim.Expired, "wrong-host": brokersim.WrongHost, "unknown-authority": brokersim.UnknownAuthority,
	})
	return p.inject(func() *brokersim.Fault { return b.BadCertificate(flaw) })
}

func failTokens(p *commandParser) error {
	if len(p.words) == 0 {
		return p.inject(p.c.FailTokenEndpoint)
	}
	d := p.duration()
	return p.inject(func() *brokersim.Fault { return p.c.SlowTokenEndpoint(d) })
}
