package brokersim

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brokersim/brokersim/metadata"
)

type feature struct {
	name  string
	level int
}

// Feature makes New finalize a level of one of Kafka's feature flags. Only "transaction.version" has several levels
// here. At 2, the default, clients that support the transaction protocol of Kafka 4 (KIP-890) use it; at 1 or 0 all
// clients use the older protocol. A cluster in a [DataDir] keeps its level until it is given another one.
func Feature(name string, level int) Option {
	return option(func(c *config) { c.features = append(c.features, feature{name, level}) })
}

func (c *config) checkFeatures() (errs []error) {
	for _, f := range c.features {
		if err := metadata.ValidateFeature(f.name, f.level); err != nil {
			errs = append(errs, fmt.Errorf("Feature(%q, %d): %w", f.name, f.level, err))
		}
	}
	return errs
}

// SetFeature upgrades or downgrades a [Feature], as kafka-features would, and returns once every
// running broker that is not fenced knows the level. A client learns of it with its next connection.
func (c *Cluster) SetFeature(ctx context.Context, name string, level int) error {
	if err := metadata.ValidateFeature(name, level); err != nil {
		return fmt.Errorf("set feature: %w", err)
	}
	update := kmsg.UpdateFeaturesRequestFeatureUpdate{Feature: name, MaxVersionLevel: int16(level), UpgradeType: metadata.Upgrade}
	if update.MaxVersionLevel < c.latestImage().FeatureLevel(name) {
		update.UpgradeType = metadata.SafeDowngrade
	}
	req := kmsg.NewPtrUpdateFeaturesRequest()
	req.Version, req.FeatureUpdates = 2, append(req.FeatureUpdates, update)
	ctx, cancel := context.WithTimeout(ctx, c.stepTimeout())
	defer cancel()
	err := c.sendAdminRequest(ctx, "set feature", req, func(resp kmsg.Response, _ bool) error {
		r := resp.(*kmsg.UpdateFeaturesResponse)
		return responseError("set feature", r.ErrorCode, r.ErrorMessage)
	})
	if err != nil {
		return err
	}
	return c.Wait(ctx, metadataPropagated())
}
