package wire

// The most frequent requests are decoded by hand: SubmitRequest and SubmitOneRequest, which share their field numbers. The
// hand-written decoder knows how clients encode the three most frequent kinds of transition. It leaves every other message,
// and every invalid one, to the generated code and to Submission. These alone decide whether a message is valid.

import (
	"cmp"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// Tags of the fields: number << 3 | wire type (0 varint, 2 bytes).
const (
	tagSession      = 1 << 3 // SubmitRequest, SubmitOneRequest
	tagSubmission   = 2<<3 | 2
	tagAcknowledged = 3 << 3
	tagSequence     = 1 << 3 // Submission
	tagTransition   = 2<<3 | 2
	tagPlace        = 1<<3 | 2 // Transition
	tagCancel       = 2<<3 | 2
	tagAmend        = 4<<3 | 2
)

// Request is a SubmitRequest or a SubmitOneRequest.
type Request struct {
	Session      uint64
	Submissions  []command.Submission
	Acknowledged uint64
	WaitFor      pb.Head // head that the answer waits for; UNSPECIFIED for none
	WaitMs       int64   // longest wait; 0: as long as the call may take

	// OnlyTransitionsInvalid is set together with a decoder's error if nothing but transitions is wrong. The request is
	// complete then, and each invalid transition is the zero value.
	OnlyTransitionsInvalid bool
}

// DecodeSubmit decodes and checks a SubmitRequest. The error is a *FieldError, or says that b is no such message.
func DecodeSubmit(b []byte) (Request, error) {
	if r, ok := scanRequest(b); ok {
		return r, nil
	}
	m := &pb.SubmitRequest{}
	if err := Unmarshal(b, m); err != nil {
		return Request{}, err
	}
	return request(m.GetSession(), m.GetSubmissions(), m)
}

// DecodeSubmitOne decodes and checks a SubmitOneRequest.
func DecodeSubmitOne(b []byte) (Request, error) {
	if r, ok := scanRequest(b); ok && len(r.Submissions) == 1 {
		return r, nil
	}
	m := &pb.SubmitOneRequest{}
	if err := Unmarshal(b, m); err != nil {
		return Request{}, err
	}
	return request(m.GetSession(), []*pb.Submission{m.GetSubmission()}, m)
}

// options are the fields that both requests have beside their submissions.
type options interface {
	GetAcknowledged() uint64
	GetWaitFor() pb.Head
	GetWaitMs() int64
}

// SetWait checks a request's fields wait_for and wait_ms, and takes them into r. The error is a *FieldError.
func (r *Request) SetWait(head pb.Head, ms int64) error {
	if head == pb.Head_HEAD_APPLIED { // every answer waits for that
		head = pb.Head_HEAD_UNSPECIFIED
	}
	switch {
	case pb.Head_name[int32(head)] == "":
		return &FieldError{Field: "wait_for", Problem: "must be a known head"}
	case ms < 0:
		return &FieldError{Field: "wait_ms", Problem: "must not be negative"}
	case ms > 0 && head == pb.Head_HEAD_UNSPECIFIED:
		return &FieldError{Field: "wait_for", Problem: "must name a head beyond APPLIED where wait_ms is given"}
	}
	r.WaitFor, r.WaitMs = head, ms
	return nil
}

func request(session uint64, subs []*pb.Submission, o options) (Request, error) {
	r := Request{Session: session, Acknowledged: o.GetAcknowledged()}
	if err := r.SetWait(o.GetWaitFor(), o.GetWaitMs()); err != nil {
		return r, err
	}
	var first error
	for i, m := range subs {
		s, fault := submission(session, m)
		if fault != nil {
			first = cmp.Or(first, error(fault.Under(fmt.Sprintf("submissions[%d]", i))))
			var rest checker
			if rest.claim(m.GetClaim()); rest.err != nil || s.Sequence == 0 {
				return r, first
			}
			s.Transition = command.Transition{}
		}
		r.Submissions = append(r.Submissions, s)
	}
	r.OnlyTransitionsInvalid = first != nil
	return r, first
}

// scanRequest decodes the known shape.
func scanRequest(b []byte) (r Request, ok bool) {
	s := NewScan(b)
	if s.Is(tagSession) {
		r.Session = s.Uvarint()
	}
	n := 0
	for ahead := s; ahead.Is(tagSubmission); ahead.Bytes() {
		if n++; n > MaxGroup {
			return r, false
		}
	}
	r.Submissions = make([]command.Submission, n)
	for i := range r.Submissions {
		r.Submissions[i].Session = r.Session
		if !s.Is(tagSubmission) || !scanSubmission(s.Bytes(), &r.Submissions[i]) {
			return r, false
		}
	}
	if s.Is(tagAcknowledged) {
		r.Acknowledged = s.Uvarint()
	}
	return r, s.Done()
}

func scanSubmission(b []byte, into *command.Submission) bool {
	s := NewScan(b)
	if !s.Is(tagSequence) {
		return false
	}
	into.Sequence = s.Uvarint()
	if !s.Is(tagTransition) {
		return false
	}
	if !ScanTransition(s.Bytes(), &into.Transition) || s.Is(tagClaim) && !ScanClaim(s.Bytes(), &into.Claim) {
		return false
	}
	return s.Done() && into.Sequence != 0
}

// ScanTransition decodes a valid Transition of the three most frequent kinds. If it returns false, the generated code
// and [Transition] must decide.
func ScanTransition(b []byte, into *command.Transition) bool {
	t := NewScan(b)
	kind := t.Tag()
	body := NewScan(t.Bytes())
	c := checker{claimed: true} // a claim may follow, so an amend that depends on that goes to the generated code
	switch kind {
	case tagPlace:
		var m pb.Place
		scanPlace(&body, &m)
		*into = place(&c, &m)
	case tagCancel:
		var m pb.Cancel
		scanCancel(&body, &m)
		*into = cancel(&c, &m)
	case tagAmend:
		var m pb.Amend
		scanAmend(&body, &m)
		*into = amend(&c, &m)
	default:
		return false
	}
	return c.err == nil && body.Done() && t.Done()
}

func scanPlace(s *Scan, m *pb.Place) {
	for number, v := s.Scalar(); number != 0; number, v = s.Scalar() {
		switch number {
		case 1:
			m.Market = uint32(v)
		case 2:
			m.Account = v
		case 3:
			m.Side = pb.Side(v)
		case 4:
			m.Type = pb.OrderType(v)
		case 5:
			m.TimeInForce = pb.TimeInForce(v)
		case 6:
			m.SelfTradePrevention = pb.SelfTradePrevention(v)
		case 7:
			m.Price = v
		case 8:
			m.Size = v
		case 9:
			m.ClientOrderId = v
		default:
			s.Fail()
		}
	}
}

func scanCancel(s *Scan, m *pb.Cancel) {
	for number, v := s.Scalar(); number != 0; number, v = s.Scalar() {
		switch number {
		case 1:
			m.Account = v
		case 2:
			m.OrderId = v
		case 3:
			m.ClientOrderId = v
		default:
			s.Fail()
		}
	}
}

func scanAmend(s *Scan, m *pb.Amend) {
	for number, v := s.Scalar(); number != 0; number, v = s.Scalar() {
		switch number {
		case 1:
			m.Account = v
		case 2:
			m.OrderId = v
		case 3:
			m.ClientOrderId = v
		case 4:
			m.Price = v
		case 5:
			m.Size = v
		case 6:
			m.SelfTradePrevention = pb.SelfTradePrevention(v)
		case 7:
			m.KeepSize = v != 0
		case 8:
			m.AddSize = v != 0
		default:
			s.Fail()
		}
	}
}

// AppendRequest appends a SubmitRequest or SubmitOneRequest around submissions that AppendSubmission encoded.
func AppendRequest(dst []byte, session uint64, submissions []byte, acknowledged uint64) []byte {
	dst = AppendUvarint(dst, tagSession, session)
	dst = append(dst, submissions...)
	return AppendUvarint(dst, tagAcknowledged, acknowledged)
}

// AppendSubmission checks s and appends it as a field of a request. The error is the one that the server would
// return, or refuses an UpdateMarket that lacks Explicit.
func AppendSubmission(dst []byte, s *command.Submission) ([]byte, error) {
	if t := &s.Transition; hasZeroValues(t) && !t.Explicit {
		return nil, &FieldError{Field: "update_market", Problem: "would set a fee to 0 or open the market; " +
			"set Explicit if that is meant, or add KeepFees to Status to change only the status"}
	}
	start := len(dst)
	dst, outer := Open(dst, tagSubmission)
	dst = AppendUvarint(dst, tagSequence, s.Sequence)
	dst, middle := Open(dst, tagTransition)
	body, ok := appendFrequent(dst, &s.Transition)
	var back command.Submission
	if ok {
		dst = Close(appendClaim(Close(body, middle), &s.Claim), outer)
		if scanSubmission(dst[outer:], &back) { // all three kinds are shorter than 128 bytes
			return dst, nil
		}
	}
	m, err := SubmissionProto(s)
	if err != nil {
		return nil, err
	}
	if _, fault := submission(s.Session, m); fault != nil {
		return nil, fault
	}
	encoded, err := proto.Marshal(m)
	if err != nil {
		return nil, fmt.Errorf("encode submission: %w", err)
	}
	return AppendBytes(dst[:start], tagSubmission, encoded), nil
}

// AppendTransition appends the fields of a Transition. It checks none of them, so it also takes the normalized forms
// that are no valid submissions.
func AppendTransition(dst []byte, t *command.Transition) ([]byte, error) {
	if out, ok := appendFrequent(dst, t); ok {
		return out, nil
	}
	m, err := TransitionProto(t)
	if err != nil {
		return nil, err
	}
	return proto.MarshalOptions{}.MarshalAppend(dst, m)
}

// appendFrequent appends the transition of one of the three most frequent kinds.
func appendFrequent(dst []byte, t *command.Transition) (_ []byte, ok bool) {
	var at int
	switch t.Kind { // the others go through the generated code
	case command.Place:
		dst, at = Open(dst, tagPlace)
		dst = AppendUvarint(dst, 1<<3, uint64(t.Market))
		dst = AppendUvarint(dst, 2<<3, t.Account)
		dst = AppendUvarint(dst, 3<<3, uint64(t.Side)+1)
		dst = AppendUvarint(dst, 4<<3, uint64(t.Type)+1)
		dst = AppendUvarint(dst, 5<<3, uint64(t.TIF)+1)
		dst = AppendUvarint(dst, 6<<3, uint64(t.STP)+1)
		dst = AppendUvarint(dst, 7<<3, t.Price)
		dst = AppendUvarint(dst, 8<<3, t.Size)
		dst = AppendUvarint(dst, 9<<3, t.ClientID)
	case command.Cancel:
		dst, at = Open(dst, tagCancel)
		dst = AppendUvarint(dst, 1<<3, t.Account)
		dst = AppendUvarint(dst, 2<<3, t.Order)
		dst = AppendUvarint(dst, 3<<3, t.ClientID)
	case command.Amend:
		dst, at = Open(dst, tagAmend)
		dst = AppendUvarint(dst, 1<<3, t.Account)
		dst = AppendUvarint(dst, 2<<3, t.Order)
		dst = AppendUvarint(dst, 3<<3, t.ClientID)
		dst = AppendUvarint(dst, 4<<3, t.Price)
		dst = AppendUvarint(dst, 5<<3, t.Size)
		dst = AppendUvarint(dst, 6<<3, uint64(t.STP&^command.KeepSize)+1)
		if t.KeepsSize() {
			dst = AppendUvarint(dst, 7<<3, 1)
		}
		if t.Status&command.AddSize != 0 {
			dst = AppendUvarint(dst, 8<<3, 1)
		}
	default:
		return dst, false
	}
	return Close(dst, at), true
}
