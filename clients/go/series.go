package ticketd

import (
	"context"
	"encoding/json"
	"errors"
	"regexp"
	"sync"
	"time"
	"unicode/utf8"
)

// unset matches how programs print a value that was never set, including the nil UUID.
var unset = regexp.MustCompile(`^([0-]{24,}|None|null|NULL|undefined|<nil>|\[object \w+])$`)

// Definition says how a series counts and prints. An empty field has the default of
// docs/invoices/rules.md, so a Start of 0 means 1.
type Definition struct {
	Format, Restart, Dates string
	Start, Max             int64
}

// Document is what gets a number. Only its reference is required.
type Document struct {
	// Reference is a random UUID that you have stored with the document.
	Reference string `json:"reference"`
	// Date is the day that the document shows, as YYYY-MM-DD.
	Date string `json:"date,omitempty"`
	// Fingerprint tells the document from another one with the same reference.
	Fingerprint string `json:"fingerprint,omitempty"`
	// Period is for a format with {period}.
	Period string `json:"period,omitempty"`
}

// Series numbers documents without gaps. Keep it: it sends the newest number that it got with each
// take, so that a register that has fallen behind refuses with [ErrRegisterBehind].
type Series struct {
	cluster    *Cluster
	name       string
	definition Definition
	err        error

	mutex  sync.Mutex
	newest *reply
}

// Series returns a series, without a request. Pass the newest number that you have stored, or "".
// Unless the definition is empty, a take creates the series if it is missing.
func (c *Cluster) Series(name, highest string, definition Definition) *Series {
	s := &Series{cluster: c, name: name, definition: definition, err: c.checkName(name), newest: &reply{Text: highest}}
	if definition.Start < 0 || definition.Max < 0 {
		s.err = invalid("Start and Max cannot be negative")
	}
	return s
}

// Create creates the series. It fails if the series exists with another definition.
func (s *Series) Create(ctx context.Context) error {
	if s.err != nil {
		return s.err
	}
	d := s.definition
	_, err := s.cluster.ask(ctx, &request{method: "PUT", slots: s.cluster.calls,
		target: targetOf([]string{"series", s.name}, "format", d.Format, "restart", d.Restart,
			"dates", d.Dates, "start", decimal(d.Start), "max", decimal(d.Max)),
		isExpected: func(it *reply) bool { return it.Name == s.name }})
	return err
}

// Take gives the document the next number, or returns the one that it has. So it is safe to repeat.
// Unless highest is "", it replaces the remembered number for this take.
func (s *Series) Take(ctx context.Context, d Document, highest string) (string, error) {
	if err := s.check(d); err != nil {
		return "", err
	}
	highest = or(highest, s.newestText())
	taken, err := s.change(ctx, &request{method: "PUT",
		target: targetOf([]string{"series", s.name, "refs", d.Reference},
			"date", d.Date, "fingerprint", d.Fingerprint, "period", d.Period, "highest", highest),
		isExpected: func(it *reply) bool {
			return it.Reference == d.Reference && it.State == "issued" && it.Text != ""
		}})
	if err != nil {
		return "", err
	}
	s.remember(highest, taken)
	return taken.Text, nil
}

// TakeMany takes up to 10,000 numbers, all or none, and returns them in the same order.
func (s *Series) TakeMany(ctx context.Context, documents []Document, highest string) ([]string, error) {
	if err := s.check(documents...); err != nil || len(documents) == 0 {
		return nil, err
	}
	highest = or(highest, s.newestText())
	taken, err := s.takeBatch(ctx, documents, highest, 0)
	if err != nil {
		return nil, err
	}
	for _, text := range taken.Numbers {
		if sortsAfter(text, taken.Text) {
			taken.Text = text
		}
	}
	s.remember(highest, &reply{Text: taken.Text, isReplayed: taken.isReplayed})
	return taken.Numbers, nil
}

// Void voids the document's reference, and returns its number, or "" if it has none. An empty
// cluster says that of every reference, so Void then checks highest, like a take.
func (s *Series) Void(ctx context.Context, d Document, reason, highest string) (string, error) {
	if err := s.check(d); err != nil {
		return "", err
	}
	voided, err := s.change(ctx, &request{method: "PUT",
		target: targetOf([]string{"series", s.name, "refs", d.Reference, "void"},
			"reason", reason, "fingerprint", d.Fingerprint),
		isExpected: func(it *reply) bool { return it.Reference == d.Reference && it.State == "void" }})
	if err != nil {
		return "", err
	}
	if highest = or(highest, s.newestText()); voided.Text != "" || highest == "" {
		return voided.Text, nil
	}
	// A batch with two fingerprints for one reference takes nothing, but checks highest first.
	probe, today := randomText(), time.Now().Format("2006-01-02")
	for _, period := range []string{"", "any"} { // the format decides whether a take needs one
		documents := []Document{{probe, today, "a", period}, {probe, today, "b", period}}
		_, err = s.takeBatch(ctx, documents, highest, minPause) // a void must not wait out a paused series
		if !errors.Is(err, Named("invalid-period")) {
			break
		}
	}
	if isDecision(err) && !errors.Is(err, ErrRegisterBehind) || errors.Is(err, Named("paused")) {
		return "", nil
	}
	return "", err
}

// check refuses values with which different documents would share one number.
func (s *Series) check(documents ...Document) error {
	for _, d := range documents {
		if d.Reference == "" || unset.MatchString(d.Reference) || unset.MatchString(d.Period) {
			return invalid("the reference %q or the period %q comes from a variable that was never set", d.Reference, d.Period)
		}
		if !utf8.ValidString(d.Reference) || !utf8.ValidString(d.Fingerprint) || !utf8.ValidString(d.Period) {
			return invalid("the document %q is not UTF-8. Encode its bytes as hex digits", d)
		}
	}
	return s.err
}

func (s *Series) takeBatch(ctx context.Context, documents []Document, highest string, retryFor time.Duration) (*reply, error) {
	body, err := json.Marshal(struct {
		Takes   []Document `json:"takes"`
		Highest string     `json:"highest,omitempty"`
	}{documents, highest})
	if err != nil {
		return nil, err
	}
	return s.change(ctx, &request{method: "POST", body: body, retryFor: retryFor,
		target:     targetOf([]string{"series", s.name, "takes"}),
		isExpected: func(it *reply) bool { return len(it.Numbers) == len(documents) }})
}

// change creates the series if the request finds it missing.
func (s *Series) change(ctx context.Context, r *request) (*reply, error) {
	r.slots = s.cluster.calls
	answer, err := s.cluster.ask(ctx, r)
	if !errors.Is(err, Named("no-series")) || s.definition == (Definition{}) {
		return answer, err
	}
	if err := s.Create(ctx); err != nil {
		return nil, err
	}
	return s.cluster.ask(ctx, r)
}

func (s *Series) newestText() string {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return s.newest.Text
}

// remember knows that a new number is later than the one that was sent. Other cases need a
// comparison: replies overtake each other, and a repeated take may return an old number.
func (s *Series) remember(sent string, got *reply) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.newest.Text == sent && !got.isReplayed || isLater(got, s.newest) {
		s.newest = got
	}
}

func isLater(one, other *reply) bool {
	switch {
	case one.Time == "" || other.Time == "": // only the text is known
		return sortsAfter(one.Text, other.Text)
	case one.Period == other.Period:
		return one.Number > other.Number
	}
	return one.Time > other.Time
}

func sortsAfter(one, other string) bool {
	return len(one) > len(other) || len(one) == len(other) && one > other
}
