package metadata

// Likeness is the former name of [StrictOptions].
//
// Deprecated: use StrictOptions.
type Likeness = StrictOptions

// MaxGroupFacts is the former name of [MaxGroupRecordBytes].
//
// Deprecated: use MaxGroupRecordBytes.
const MaxGroupFacts = MaxGroupRecordBytes

// Lanes is the former name of [ForwardingSlots].
//
// Deprecated: use ForwardingSlots.
const Lanes = ForwardingSlots

// Options is the former name of [OptionsResource].
//
// Deprecated: use OptionsResource.
var Options = OptionsResource

// List is the former name of [DecodeList].
//
// Deprecated: use DecodeList.
func List[T any](d *Decoder, size int, element func(*Decoder) T) []T {
	return DecodeList(d, size, element)
}

// OneBroker is the former name of [BrokerResource].
//
// Deprecated: use BrokerResource.
func OneBroker(id int32) ConfigResource { return BrokerResource(id) }

// StricterOffsetsTopic is the former name of [IsLegacyOffsetsTopicConfig].
//
// Deprecated: use IsLegacyOffsetsTopicConfig.
func StricterOffsetsTopic(configs map[string]string) bool { return IsLegacyOffsetsTopicConfig(configs) }
