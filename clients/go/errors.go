package ticketd

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
)

// Named matches a refusal by its name in docs/errors.md: errors.Is(err, Named("period-closed")).
type Named string

// Error returns the name.
func (n Named) Error() string { return string(n) }

// These are the refusals that most programs handle.
const (
	ErrLockHeld       Named = "lock-held"        // Another owner holds the lock.
	ErrSequenceBehind Named = "sequence-behind"  // The sequence or the timestamps would repeat your ids.
	ErrSequenceUsedUp Named = "sequence-used-up" // The sequence has passed your maximum.
	ErrRegisterBehind Named = "register-behind"  // The series would repeat your numbers.
	ErrVoid           Named = "void"             // The reference is void.
)

var (
	// ErrInvalid matches a wrong argument or setting. No request was sent.
	ErrInvalid = errors.New("invalid argument")
	// ErrClosed means that [Cluster.Close] was called before the call had ended.
	ErrClosed = errors.New("the client is closed")
	// ErrUnavailable matches an [Unavailable].
	ErrUnavailable = errors.New("ticketd is unavailable")
)

// CanRetry reports whether the same call may succeed later. If so, the failed call may have taken
// effect. So may a call that ended with its context.
func CanRetry(err error) bool {
	var refusal *Refusal
	return errors.Is(err, ErrUnavailable) || errors.As(err, &refusal) && refusal.Retry
}

// Refusal means that ticketd or a proxy has refused a request.
type Refusal struct {
	Status  int            // The HTTP status.
	Name    string         // Such as "period-closed". It is empty if a proxy has refused.
	Text    string         // The reason, and what to do.
	Retry   bool           // See [CanRetry].
	Details map[string]any // The problem details, with values such as "earliest_date".
}

// Error returns the status and the text.
func (r *Refusal) Error() string {
	if r.Name == "" {
		return fmt.Sprintf("%d %s", r.Status, r.Text)
	}
	return fmt.Sprintf("%d %s (see docs/errors.md#%s)", r.Status, r.Text, r.Name)
}

// Is reports whether target is the refusal's [Named].
func (r *Refusal) Is(target error) bool { return r.Name != "" && target == Named(r.Name) }

// isFromCluster reports whether each node would say the same. Other refusals may come from one
// node's access file, disk, version or proxy.
func (r *Refusal) isFromCluster() bool {
	if r.Status == 400 || r.Status == 404 || r.Status == 413 {
		return r.Name != "" && r.Name != "no-route"
	}
	return r.Status == 409 || r.Status == 410 || r.Status == 422 || r.Is(errQueueFull)
}

// Unavailable means that no node has served a request in time. It matches [ErrUnavailable],
// [context.DeadlineExceeded], and the name of its reason.
type Unavailable struct {
	Reason *Refusal // What ticketd has answered, such as "paused" or "no-leader", or nil.
	cause  error
}

// Error names the node and its failure.
func (u *Unavailable) Error() string { return u.cause.Error() }

// Unwrap returns the failure of the connection, if any.
func (u *Unavailable) Unwrap() error { return errors.Unwrap(u.cause) }

// Is supports [errors.Is].
func (u *Unavailable) Is(target error) bool {
	return target == ErrUnavailable || target == context.DeadlineExceeded ||
		u.Reason != nil && u.Reason.Is(target)
}

func unavailable(format string, values ...any) *Unavailable {
	return &Unavailable{cause: fmt.Errorf(format, values...)}
}

func invalid(format string, values ...any) error {
	return fmt.Errorf("%w: %s", ErrInvalid, fmt.Sprintf(format, values...))
}

// conflict returns a refusal that the library has found by itself.
func conflict(name Named, format string, values ...any) *Refusal {
	return &Refusal{Status: 409, Name: string(name), Text: fmt.Sprintf(format, values...)}
}

// isUntrusted reports whether a node's certificate has failed its check.
func isUntrusted(err error) bool {
	return errors.As(err, &x509.UnknownAuthorityError{}) || errors.As(err, &x509.HostnameError{}) ||
		errors.As(err, &x509.CertificateInvalidError{})
}

// isDecision reports whether err is a refusal that each node would repeat.
func isDecision(err error) bool {
	var refusal *Refusal
	return errors.As(err, &refusal) && refusal.isFromCluster()
}
