package demo

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const invalidCurrency = "???"

// regular is the customer of the stuck-customer incident.
var regular = customer{Name: "Rosa Lindqvist", Email: "rosa.lindqvist@example.com", City: "Berlin", Country: "DE"}

type order struct {
	ID       string   `json:"id"`
	Total    float64  `json:"total"`
	Currency string   `json:"currency"`
	Customer customer `json:"customer"`
	Items    []item   `json:"items"`
}

type customer struct {
	Name    string `json:"name"`
	Email   string `json:"email"`
	City    string `json:"city"`
	Country string `json:"country"`
}

type item struct {
	Product  string  `json:"product"`
	Quantity int     `json:"quantity"`
	Price    float64 `json:"price"`
}

func (s *Shop) applications() []*application {
	return []*application{
		{name: "storefront", description: "Writes page-views as plain JSON.", step: producerStep(s.browse)},
		{name: "checkout", description: "Writes orders in Avro.", step: producerStep(s.checkout)},
		{name: "billing", description: "Turns orders into invoices, in Protobuf.", options: groupOptions("billing", "orders"), step: s.bill},
		{name: "shipping", description: "Turns orders into shipments, with a JSON Schema.", options: groupOptions("shipping", "orders"),
			step: s.ship},
		{name: "mailer", description: "Sends each customer's invoices in order. Those with an invalid address go to dlq.mailer.",
			options: []kgo.Opt{kgo.ShareGroup("mailer"), kgo.ConsumeTopics("invoices")}, step: s.mail},
		{name: "analytics", description: "Reads page-views and shipments.", options: groupOptions("analytics", "page-views", "shipments"),
			step: func(ctx context.Context, client *kgo.Client) {
				client.MarkCommitRecords(client.PollFetches(ctx).Records()...)
			}},
	}
}

// producerStep returns the step of a producer that calls next about eight times per second, in waves of five minutes. n counts the calls.
func producerStep(next func(n int) []*kgo.Record) func(context.Context, *kgo.Client) {
	n := 0
	return func(ctx context.Context, client *kgo.Client) {
		wave := math.Sin(2 * math.Pi * float64(time.Now().Unix()) / 300)
		var records []*kgo.Record
		for range int(4 + wave + rand.Float64()) {
			n++
			records = append(records, next(n)...)
		}
		produceAndMark(ctx, client, nil, records)
		sleep(ctx, 500*time.Millisecond)
	}
}

// browse returns the page views of one visit.
func (s *Shop) browse(int) (views []*kgo.Record) {
	session := fmt.Sprintf("session-%04x", rand.N(1<<16))
	device := pick("phone", "phone", "desktop", "tablet")
	for range 1 + rand.N(3) {
		page := pick("/", "/search", "/cart", "/products/"+newItem().Product)
		value := fmt.Appendf(nil, `{"page":%q,"device":%q,"loadMs":%d}`, page, device, 40+rand.N(400))
		views = append(views, &kgo.Record{Topic: "page-views", Key: []byte(session), Value: value})
	}
	return views
}

// checkout returns the nth order. Some orders get an invalid email address, which the mailer rejects.
func (s *Shop) checkout(n int) []*kgo.Record {
	o := newOrder()
	if s.stuck.Load() && n%10 == 5 {
		o.Customer = regular
	}
	if slices.Contains([]int{3, 11, 24}, n) || n%500 == 0 { // a few dead letters at once, and then one per minute
		o.Customer.Email = strings.Replace(o.Customer.Email, "@", ".", 1)
	}
	return s.encode("orders", o.ID, o)
}

// bill turns a batch of orders into invoices. During the poison-record incident, it gets stuck on the partition of the invalid order.
func (s *Shop) bill(ctx context.Context, client *kgo.Client) {
	var consumed, invoices []*kgo.Record
	for _, record := range client.PollFetches(ctx).Records() {
		// Given nil, PauseFetchPartitions just returns the paused partitions. The records after the poison record in this batch must
		// not be committed.
		if slices.Contains(client.PauseFetchPartitions(nil)[record.Topic], record.Partition) {
			continue
		}

		var placed order
		valid := s.decode(record, &placed) && placed.Currency != invalidCurrency
		switch poison := s.poison.Load(); {
		case poison != nil && placed.Currency == invalidCurrency:
			client.PauseFetchPartitions(map[string][]int32{record.Topic: {record.Partition}})
			continue
		case poison != nil && record.Partition == poison.Partition && record.Offset > poison.Offset:
			s.poison.CompareAndSwap(poison, nil) // someone has skipped it
		}

		consumed = append(consumed, record)
		if valid {
			invoices = append(invoices, s.encode("invoices", placed.Customer.Email, map[string]any{
				"order": placed.ID, "email": placed.Customer.Email,
				"amount": placed.Total, "tax": cents(placed.Total * 0.2), "currency": placed.Currency,
			})...)
		}
	}
	produceAndMark(ctx, client, consumed, invoices)
}

// ship turns a batch of orders into shipments. During the slow-consumer incident, it handles about three orders per second.
func (s *Shop) ship(ctx context.Context, client *kgo.Client) {
	limit := 100
	if s.slow.Load() {
		limit = 1
		sleep(ctx, 300*time.Millisecond)
	}

	consumed := client.PollRecords(ctx, limit).Records()
	var shipments []*kgo.Record
	for _, r := range consumed {
		if o := new(order); s.decode(r, o) {
			shipments = append(shipments, s.encode("shipments", o.ID, map[string]any{
				"order": o.ID, "carrier": pick("post", "post", "express", "courier"), "city": o.Customer.City, "parcels": len(o.Items),
			})...)
		}
	}
	produceAndMark(ctx, client, consumed, shipments)
}

// mail accepts the invoices with a valid email address, and rejects the others. During the stuck-customer incident, it releases those of
// one customer. It takes whole polls and does not check its acknowledgements only because it sends nothing. docs/use/share-groups.md has
// workers for real jobs.
func (s *Shop) mail(ctx context.Context, client *kgo.Client) {
	for _, r := range client.PollFetches(ctx).Records() {
		var invoice struct{ Email string }
		switch {
		case !s.decode(r, &invoice) || !strings.Contains(invoice.Email, "@"):
			r.Ack(kgo.AckReject)
		case s.stuck.Load() && invoice.Email == regular.Email:
			r.Ack(kgo.AckRelease)
		default:
			r.Ack(kgo.AckAccept)
		}
	}
}

// encode returns a record in the topic's format, or none if value does not match the schema, which records of users can cause.
func (s *Shop) encode(topic, key string, value any) []*kgo.Record {
	f := s.formats[topic]
	text, _ := json.Marshal(value) // if it fails, so does Encode
	payload, err := f.schema.Encode(text, nil)
	if err != nil {
		return nil
	}

	return []*kgo.Record{{
		Topic:   topic,
		Key:     []byte(key),
		Value:   append(f.schema.Type().AppendID(nil, f.id, nil), payload...),
		Headers: []kgo.RecordHeader{{Key: "trace", Value: fmt.Appendf(nil, "%016x", rand.Uint64())}},
	}}
}

// decode reports whether r is in its topic's format. Users can write anything to the topics.
func (s *Shop) decode(r *kgo.Record, value any) bool {
	f := s.formats[r.Topic]
	message, payload, err := f.schema.Type().Payload(r.Value, nil)
	if err != nil {
		return false
	}

	text, err := f.schema.DecodePlain(payload, message)
	return err == nil && json.Unmarshal(text, value) == nil
}

func newOrder() order {
	type place struct{ city, country, currency string }
	home := pick(place{"Berlin", "DE", "EUR"}, place{"Lyon", "FR", "EUR"}, place{"Porto", "PT", "EUR"}, place{"Leeds", "GB", "GBP"},
		place{"Denver", "US", "USD"}, place{"Boston", "US", "USD"}, place{"Darwin", "AU", "AUD"}, place{"Halifax", "CA", "CAD"})
	first := pick("Amara", "Ben", "Chloe", "Diego", "Elif", "Farid", "Greta", "Hana", "Ivan", "Jonas", "Keiko", "Lena", "Mateo", "Nia")
	last := pick("Adler", "Brown", "Costa", "Dubois", "Evans", "Fischer", "Garcia", "Haddad", "Ito", "Jensen", "Khan", "Novak", "Okafor")

	placed := order{ID: fmt.Sprintf("order-%06X", rand.N(1<<24)), Currency: home.currency}
	email := strings.ToLower(first+"."+last) + "@example.com"
	placed.Customer = customer{Name: first + " " + last, Email: email, City: home.city, Country: home.country}

	for range 1 + rand.N(3) {
		next := newItem()
		placed.Items = append(placed.Items, next)
		placed.Total = cents(placed.Total + next.Price*float64(next.Quantity))
	}
	return placed
}

func newItem() item {
	n := pick(1, 1, 1, 2, 3)
	return pick(item{"binoculars", n, 189}, item{"field-guide", n, 24.9}, item{"rain-jacket", n, 119.5}, item{"notebook", n, 6.5},
		item{"thermos", n, 27.95}, item{"bird-feeder", n, 34}, item{"wool-socks", n, 12.9}, item{"headlamp", n, 42.5})
}

func pick[T any](choices ...T) T { return choices[rand.N(len(choices))] }

// cents rounds an amount to two decimal places.
func cents(amount float64) float64 { return math.Round(amount*100) / 100 }
