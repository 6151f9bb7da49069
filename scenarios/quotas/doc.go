// Package quotas tests client quotas and replication throttles on whole clusters.
package quotas
