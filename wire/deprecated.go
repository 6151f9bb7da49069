package wire

import "github.com/twmb/franz-go/pkg/kmsg"

// Fetched is the former name of [PooledFetchResponse].
//
// Deprecated: use PooledFetchResponse.
type Fetched = PooledFetchResponse

// ConfigAnswer is the former name of [ConfigResult].
//
// Deprecated: use ConfigResult.
type ConfigAnswer = ConfigResult

// ConfigAnswers is the former name of [ConfigResults].
//
// Deprecated: use ConfigResults.
func ConfigAnswers(resp kmsg.Response) (answers []ConfigResult) { return ConfigResults(resp) }

// ErrorAnswer is the former name of [ErrorResponse].
//
// Deprecated: use ErrorResponse.
func ErrorAnswer(req kmsg.Request, code int16) kmsg.Response { return ErrorResponse(req, code) }

// ExplainedAnswer is the former name of [ErrorResponseWithMessage].
//
// Deprecated: use ErrorResponseWithMessage.
func ExplainedAnswer(req kmsg.Request, code int16, message string) kmsg.Response {
	return ErrorResponseWithMessage(req, code, message)
}

// ErrorAnswerFrame is the former name of [ErrorResponseFrame].
//
// Deprecated: use ErrorResponseFrame.
func ErrorAnswerFrame(request []byte, code int16) []byte { return ErrorResponseFrame(request, code) }

// ConcernsWholeFetch is the former name of [IsTopLevelFetchError].
//
// Deprecated: use IsTopLevelFetchError.
func ConcernsWholeFetch(code int16) bool { return IsTopLevelFetchError(code) }

// PutPresumed is the former name of [PutExpectedGroupOffset].
//
// Deprecated: use PutExpectedGroupOffset.
func PutPresumed(req *kmsg.DeleteGroupsRequest, offset int64) { PutExpectedGroupOffset(req, offset) }

// PresumedBy is the former name of [ExpectedGroupOffsetOf].
//
// Deprecated: use ExpectedGroupOffsetOf.
func PresumedBy(req *kmsg.DeleteGroupsRequest) (int64, error) { return ExpectedGroupOffsetOf(req) }

// Host is the former name of [ExtendedHandler].
//
// Deprecated: use ExtendedHandler.
type Host = ExtendedHandler

// Refusal is the former name of [Rejection].
//
// Deprecated: use Rejection.
type Refusal = Rejection

// EnvelopeRoom is the former name of [MaxEnvelopeOverhead].
//
// Deprecated: use MaxEnvelopeOverhead.
const EnvelopeRoom = MaxEnvelopeOverhead

// PutShownUpTo is the former name of [PutMetadataOffset].
//
// Deprecated: use PutMetadataOffset.
func PutShownUpTo(env *kmsg.EnvelopeResponse, offset int64) { PutMetadataOffset(env, offset) }

// ShownUpTo is the former name of [MetadataOffsetOf].
//
// Deprecated: use MetadataOffsetOf.
func ShownUpTo(env *kmsg.EnvelopeResponse) (int64, error) { return MetadataOffsetOf(env) }

// MarkStanding is the former name of [MarkRepeatableFetch].
//
// Deprecated: use MarkRepeatableFetch.
func MarkStanding(req *kmsg.FetchRequest) { MarkRepeatableFetch(req) }

// Standing is the former name of [IsRepeatableFetch].
//
// Deprecated: use IsRepeatableFetch.
func Standing(req *kmsg.FetchRequest) (is bool) { return IsRepeatableFetch(req) }

// Meant is the former name of [ExpectedTopic].
//
// Deprecated: use ExpectedTopic.
type Meant = ExpectedTopic

// PutMeant is the former name of [PutExpectedTopic].
//
// Deprecated: use PutExpectedTopic.
func PutMeant(tags *kmsg.Tags, m ExpectedTopic) { PutExpectedTopic(tags, m) }

// MeantBy is the former name of [ExpectedTopicOf].
//
// Deprecated: use ExpectedTopicOf.
func MeantBy(tags *kmsg.Tags) ExpectedTopic { return ExpectedTopicOf(tags) }

// Errand is the former name of [ForwardedOp].
//
// Deprecated: use ForwardedOp.
type Errand = ForwardedOp

// Commit is the former name of [OpCommitZnodes].
//
// Deprecated: use OpCommitZnodes.
const Commit = OpCommitZnodes

// Vouch is the former name of [OpTouchSession].
//
// Deprecated: use OpTouchSession.
const Vouch = OpTouchSession

// Administer is the former name of [OpAdminRequest].
//
// Deprecated: use OpAdminRequest.
const Administer = OpAdminRequest

// PutErrand is the former name of [PutForwardedOp].
//
// Deprecated: use PutForwardedOp.
func PutErrand(env *kmsg.EnvelopeRequest, e ForwardedOp) { PutForwardedOp(env, e) }

// ErrandOf is the former name of [ForwardedOpOf].
//
// Deprecated: use ForwardedOpOf.
func ErrandOf(env *kmsg.EnvelopeRequest) (e ForwardedOp, ok bool) { return ForwardedOpOf(env) }
