package event

import (
	"fmt"

	"github.com/brokersim/brokersim/internal/observe/payload"
)

func authenticationFailed(e Event) string {
	line := fmt.Sprintf("client %v failed to authenticate", e.get("client"))
	if user, ok := e.Data["user"]; ok {
		line += fmt.Sprintf(" as %q", user)
	}
	if mechanism, ok := e.Data["mechanism"]; ok {
		line += fmt.Sprintf(" with %v", mechanism)
	}
	return fmt.Sprintf("%s: %v", line, e.get("why"))
}

func accessDenied(e Event) string {
	return fmt.Sprintf("%v is denied %v on %v in %v: %v", e.get("principal"), e.get("operation"), e.get("resource"), e.get("request"), e.get("why"))
}

func aclChanged(e Event) string {
	if payload.Of[payload.ACLChange](e.Data).Deleted {
		return fmt.Sprintf("ACL deleted: %v", e.get("acl"))
	}
	return fmt.Sprintf("ACL created: %v", e.get("acl"))
}

func credentialChanged(e Event) string {
	if payload.Of[payload.CredentialChange](e.Data).Deleted {
		return fmt.Sprintf("user %v no longer has a password for %v", e.get("user"), e.get("mechanism"))
	}
	return fmt.Sprintf("user %v has a new password for %v", e.get("user"), e.get("mechanism"))
}

func sessionsEnded(e Event) string {
	return fmt.Sprintf("the sessions of user %v are ended; connections closed: %v", e.get("user"), e.get("connections"))
}
