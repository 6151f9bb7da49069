package rocketmq

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/brokersim/brokersim/internal/base/clock"
	"github.com/brokersim/brokersim/internal/rocketmq/remoting"
)

// The keys of SettingsTopic begin with one of these, and its values are JSON. They are a format on disk.
const (
	topicKey = "topic/" // and the name; topicSettings
	groupKey = "group/" // and the name; groupSettings
	valueKey = "value/" // and the namespace, "/" and the key; a string
)

// maxSettingsBytes limits the keys and values of all settings.
const maxSettingsBytes = 16 << 20

// The bits of a topic's permission.
const (
	mayWrite = 2
	mayRead  = 4
)

// topicSettings are what RocketMQ has for a topic, and Kafka has not.
type topicSettings struct {
	TopicID     string `json:"topicId"` // they do not apply to a later topic with the same name
	Perm        int32  `json:"perm"`
	ReadQueues  int32  `json:"readQueueNums"` // 0 on disk: all partitions
	WriteQueues int32  `json:"writeQueueNums"`
	Ordered     bool   `json:"order,omitempty"` // it is only shown to tools
}

// groupSettings are the configs of a subscription group.
type groupSettings struct {
	GroupName    string         `json:"groupName"`
	Consume      bool           `json:"consumeEnable"`
	Broadcast    bool           `json:"consumeBroadcastEnable"`
	RetryQueues  remoting.Int32 `json:"retryQueueNums"` // 0: a message that is sent back is dropped
	MaxAttempts  remoting.Int32 `json:"retryMaxTimes"`  // for consumers that have no maximum of their own
	NotifyOthers bool           `json:"notifyConsumerIdsChangedEnable"`

	// These have no effect, and are only shown to tools. A tool uses its own default for one that is missing.
	FromMin        *bool           `json:"consumeFromMinEnable,omitempty"`
	Orderly        *bool           `json:"consumeMessageOrderly,omitempty"`
	Broker         *remoting.Int64 `json:"brokerId,omitempty"`
	BrokerIfSlow   *remoting.Int64 `json:"whichBrokerWhenConsumeSlowly,omitempty"`
	TimeoutMinutes *remoting.Int32 `json:"consumeTimeoutMinute,omitempty"`
}

func defaultGroupSettings(group string) groupSettings {
	return groupSettings{GroupName: group, Consume: true, Broadcast: true, RetryQueues: 1, MaxAttempts: defaultMaxAttempts, NotifyOthers: true}
}

// settings is a copy of SettingsTopic. The gateway is its only writer, so it reads the topic once. Callers wait for that
// with await.
type settings struct {
	store   *store
	loaded  chan struct{}
	writing chan struct{} // one slot, so that the copy changes in the order of the log

	mu     sync.Mutex
	values map[string][]byte
	bytes  int
}

func newSettings(s *store) *settings {
	return &settings{store: s, loaded: make(chan struct{}), writing: make(chan struct{}, 1), values: map[string][]byte{}}
}

// load returns when it has read the topic, or ctx has ended.
func (s *settings) load(ctx context.Context) {
	for s.read(ctx) != nil {
		if clock.Sleep(ctx, 5*retryBackoff) != nil {
			return
		}
	}
	close(s.loaded)
}

func (s *settings) read(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	err := errNoTopic
	for i := 0; i < Replicas && errors.Is(err, errNoTopic); i++ { // the metadata of one broker may be behind
		_, err = s.store.refresh(ctx, SettingsTopic)
	}
	if errors.Is(err, errNoTopic) {
		return nil
	}
	q := queue{topic: SettingsTopic}
	offset, err := s.store.offsetAt(ctx, q, earliest)
	if err != nil {
		return err
	}
	end, err := s.store.offsetAt(ctx, q, latest)
	for err == nil && offset < end {
		var f fetched
		f, err = s.store.fetch(ctx, q, offset, maxStepBytes, maxFetchWait)
		for _, r := range f.records {
			s.apply(string(r.Key), slices.Clone(r.Value))
		}
		offset = f.next
	}
	return err
}

func (s *settings) await(ctx context.Context) error {
	select {
	case <-s.loaded:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("the gateway has not yet been able to read %s: %w", SettingsTopic, ctx.Err())
	}
}

func (s *settings) apply(key string, value []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if old, ok := s.values[key]; ok {
		s.bytes -= len(key) + len(old)
		delete(s.values, key)
	}
	if value != nil {
		s.bytes += len(key) + len(value)
		s.values[key] = value
	}
}

// get decodes a setting, and reports whether there is one.
func (s *settings) get(key string, into any) bool {
	s.mu.Lock()
	value := s.values[key]
	s.mu.Unlock()
	return value != nil && json.Unmarshal(value, into) == nil
}

// set stores a setting, or removes it if value is nil.
func (s *settings) set(ctx context.Context, key string, value any) error {
	select {
	case s.writing <- struct{}{}:
		defer func() { <-s.writing }()
	case <-ctx.Done():
		return fmt.Errorf("an earlier change of %s is still in progress: %w", SettingsTopic, ctx.Err())
	}
	var encoded []byte
	if value != nil {
		encoded, _ = json.Marshal(value) // strings and numbers always have an encoding
	}
	s.mu.Lock()
	old, bytes := s.values[key], s.bytes
	s.mu.Unlock()
	if old == nil && encoded == nil {
		return nil
	}
	if encoded != nil && bytes+len(key)+len(encoded)-len(old) > maxSettingsBytes {
		why := fmt.Sprintf("all settings together may have %d bytes; delete groups that are not in use", maxSettingsBytes)
		return &rejection{remoting.SystemError, "a setting of RocketMQ", why}
	}
	if _, err := s.store.ensure(ctx, SettingsTopic, 1); err != nil {
		return err
	}
	r := &kgo.Record{Topic: SettingsTopic, Key: []byte(key), Value: encoded}
	return s.store.append(ctx, SettingsTopic, []*kgo.Record{r}, func(int64) { s.apply(key, encoded) })
}

// topic returns the settings in force for a topic.
func (s *settings) topic(topic string, info *topicInfo) topicSettings {
	var t topicSettings
	if !s.get(topicKey+topic, &t) || t.TopicID != fmt.Sprintf("%x", info.id) {
		t = topicSettings{Perm: mayRead | mayWrite}
	}
	for _, n := range []*int32{&t.ReadQueues, &t.WriteQueues} {
		if *n <= 0 || int(*n) > len(info.leaders) {
			*n = int32(len(info.leaders))
		}
	}
	return t
}

// setTopic stores only what differs from a topic without settings, so that clients see partitions which are added later.
func (s *settings) setTopic(ctx context.Context, topic string, info *topicInfo, t topicSettings) error {
	for _, n := range []*int32{&t.ReadQueues, &t.WriteQueues} {
		if int(*n) >= len(info.leaders) {
			*n = 0
		}
	}
	if t == (topicSettings{Perm: mayRead | mayWrite}) {
		return s.set(ctx, topicKey+topic, nil)
	}
	t.TopicID = fmt.Sprintf("%x", info.id)
	return s.set(ctx, topicKey+topic, t)
}

func (s *settings) group(group string) groupSettings {
	g := defaultGroupSettings(group)
	s.get(groupKey+group, &g)
	return g
}

func (s *settings) groupNames() (names []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, key := range slices.Sorted(maps.Keys(s.values)) {
		if name, ok := strings.CutPrefix(key, groupKey); ok {
			names = append(names, name)
		}
	}
	return names
}
