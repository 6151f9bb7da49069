package coordinator

import (
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/coordinator/state"
	"github.com/brokersim/brokersim/metadata"
	"github.com/brokersim/brokersim/wire"
)

// This file handles AlterClientQuotas (49), forwarded in an Envelope. The changes of each entity are atomic. An
// entity that is listed twice is rejected and stays unchanged; Kafka also rejects it, but applies the first change.

// maxQuotaChanges is how many quotas one request may set or remove. Kafka writes no more records at once.
const maxQuotaChanges = 10_000

func alterQuotas(req *kmsg.AlterClientQuotasRequest, propose proposer) (kmsg.Response, error) {
	resp := req.ResponseKind().(*kmsg.AlterClientQuotasResponse)
	if err := checkQuotaCount(req); err != nil {
		code, message := wire.Code(err), wire.Message(err)
		for _, entry := range req.Entries {
			resp.Entries = append(resp.Entries, quotaResult(entry, code, message))
		}
		return resp, nil
	}
	named, rejected := map[metadata.QuotaEntity]int{}, map[metadata.QuotaEntity]bool{}
	for _, entry := range req.Entries {
		if entity, err := quotaEntity(entry.Entity); err == nil {
			named[entity]++
		}
	}
	var cmd state.AlterQuotas
	for _, entry := range req.Entries {
		change, err := quotaChange(entry)
		if rejected[change.Entity] {
			continue // the response already has an error for this entity
		}
		if named[change.Entity] > 1 {
			rejected[change.Entity] = true
			err = fmt.Errorf("%w: the quotas of %v are changed twice in one request", metadata.ErrInvalidRequest, change.Entity)
		}
		if err == nil {
			cmd.Changes = append(cmd.Changes, change)
		}
		resp.Entries = append(resp.Entries, quotaResult(entry, wire.Code(err), wire.Message(err)))
	}
	if req.ValidateOnly || len(cmd.Changes) == 0 {
		return resp, nil
	}
	_, err := propose(cmd)
	return resp, err
}

// checkQuotaCount returns ErrPolicyViolation if a request has too many changes. An entity without any counts as one.
func checkQuotaCount(req *kmsg.AlterClientQuotasRequest) error {
	n := 0
	for _, entry := range req.Entries {
		n += max(1, len(entry.Ops))
	}
	if n > maxQuotaChanges {
		return fmt.Errorf("%w: %d quotas, one request may change %d; send several requests", metadata.ErrPolicyViolation, n, maxQuotaChanges)
	}
	return nil
}

func quotaResult(entry kmsg.AlterClientQuotasRequestEntry, code int16, message *string) kmsg.AlterClientQuotasResponseEntry {
	result := kmsg.AlterClientQuotasResponseEntry{ErrorCode: code, ErrorMessage: message}
	for _, part := range entry.Entity {
		result.Entity = append(result.Entity, kmsg.AlterClientQuotasResponseEntryEntity{Type: part.Type, Name: part.Name})
	}
	return result
}

func quotaEntity(parts []kmsg.AlterClientQuotasRequestEntryEntity) (entity metadata.QuotaEntity, _ error) {
	for _, p := range parts {
		switch name := entity.Part(p.Type); {
		case name == nil:
			return entity, fmt.Errorf("%w: quotas are for a user, a client-id or an ip, not for %q", metadata.ErrInvalidRequest, p.Type)
		case name.Kind != metadata.QuotaAbsent:
			return entity, fmt.Errorf("%w: an entity has more than one %s", metadata.ErrInvalidRequest, p.Type)
		case p.Name == nil:
			name.Kind = metadata.QuotaDefault
		default:
			name.Kind, name.Name = metadata.QuotaNamed, *p.Name
		}
	}
	return entity, entity.Validate()
}

func quotaChange(entry kmsg.AlterClientQuotasRequestEntry) (state.QuotaChange, error) {
	entity, err := quotaEntity(entry.Entity)
	if err != nil {
		return state.QuotaChange{}, err
	}
	change, seen := state.QuotaChange{Entity: entity, Values: map[string]float64{}}, map[string]bool{}
	for _, op := range entry.Ops {
		switch {
		case seen[op.Key]:
			return change, fmt.Errorf("%w: quota %q is listed more than once", metadata.ErrInvalidRequest, op.Key)
		case !op.Remove:
			if err := metadata.ValidateQuota(entity, op.Key, op.Value); err != nil {
				return change, err
			}
			change.Values[op.Key] = op.Value
		case len(op.Key) <= maxNameLength: // no quota has a longer key, so there would be nothing to remove
			change.Values[op.Key] = 0
		}
		seen[op.Key] = true
	}
	return change, nil
}
