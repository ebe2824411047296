package admission

import (
	"container/list"
	"sync/atomic"
)

// party is a client or a resource.
type party struct {
	// running counts its requests that have a slot, and flows its entries in queue.flows.
	running, flows int
}

// resource is what requests ask for, such as a layer.
type resource struct {
	party

	// waiting has the flows with waiting requests, in the order of their turns.
	waiting list.List
	// place is its element in queue.waiting, or nil.
	place *list.Element
}

type flowKey struct {
	client, resource string
	// busy excludes the flow from reserved slots.
	busy bool
}

// flow is the requests of one client for one resource.
type flow struct {
	key      flowKey
	client   *party
	resource *resource
	running  int
	// waiting has its tickets in the order of their arrival.
	waiting list.List
	// place is its element in resource.waiting, or nil.
	place *list.Element
}

// ticket is one request's claim to a slot.
type ticket struct {
	limiter *Limiter
	flow    *flow
	// place is its element in flow.waiting, or nil if it does not wait.
	place *list.Element
	// admitted is closed when it gets a slot, or fails with err. It is nil if the ticket never had to wait.
	admitted chan struct{}
	err      error
	// expires is the end of its lease, on the clock of Limiter.now. It is 0 until the request begins to use its slot.
	expires atomic.Int64
	// left means that it neither waits nor has a slot any more.
	left atomic.Bool
}

// queue orders waiting requests. Resources take turns, and so do the clients of each resource, so the cost of finding the
// next request does not grow with the number of requests or clients.
type queue struct {
	clients   map[string]*party
	resources map[string]*resource
	flows     map[flowKey]*flow
	// waiting has the resources with waiting requests, in the order of their turns.
	waiting list.List
	// byResource selects the order that Limits.ResourceTotal describes, for which next has to look at every waiting client.
	byResource bool
}

func newQueue(byResource bool) *queue {
	return &queue{byResource: byResource, clients: map[string]*party{}, resources: map[string]*resource{}, flows: map[flowKey]*flow{}}
}

// flowOf returns a flow, and creates it if necessary.
func (q *queue) flowOf(key flowKey) *flow {
	if f := q.flows[key]; f != nil {
		return f
	}
	f := &flow{key: key, client: getOrCreate(q.clients, key.client), resource: getOrCreate(q.resources, key.resource)}
	f.client.flows++
	f.resource.flows++
	q.flows[key] = f
	return f
}

func getOrCreate[T any](all map[string]*T, name string) *T {
	value := all[name]
	if value == nil {
		value = new(T)
		all[name] = value
	}
	return value
}

// forgetIfIdle removes a flow that has no requests.
func (q *queue) forgetIfIdle(f *flow) {
	if f.running > 0 || f.waiting.Len() > 0 {
		return
	}
	delete(q.flows, f.key)
	f.client.flows--
	if f.client.flows == 0 {
		delete(q.clients, f.key.client)
	}
	f.resource.flows--
	if f.resource.flows == 0 {
		delete(q.resources, f.key.resource)
	}
}

func (q *queue) push(t *ticket) {
	f := t.flow
	t.place = f.waiting.PushBack(t)
	if f.place == nil {
		f.place = f.resource.waiting.PushBack(f)
	}
	if f.resource.place == nil {
		f.resource.place = q.waiting.PushBack(f.resource)
	}
}

func (q *queue) remove(t *ticket) {
	f := t.flow
	f.waiting.Remove(t.place)
	t.place = nil
	if f.waiting.Len() == 0 {
		f.resource.waiting.Remove(f.place)
		f.place = nil
	}
	if f.resource.waiting.Len() == 0 {
		q.waiting.Remove(f.resource.place)
		f.resource.place = nil
	}
}

// next returns the eligible flow whose turn it is, or nil.
func (q *queue) next(eligible func(*flow) bool) *flow {
	var best *flow
	for r := q.waiting.Front(); r != nil; r = r.Next() {
		for e := r.Value.(*resource).waiting.Front(); e != nil; e = e.Next() {
			f := e.Value.(*flow)
			if eligible(f) && (best == nil || q.precedes(f, best)) {
				best = f
			}
			if f.client.running == 0 && !f.key.busy && !q.byResource { // no later client of this resource can do better
				break
			}
		}
	}
	return best
}

// pop removes and returns the first ticket of a flow, and ends the turn of the flow and its resource.
func (q *queue) pop(f *flow) *ticket {
	f.resource.waiting.MoveToBack(f.place)
	q.waiting.MoveToBack(f.resource.place)
	t := f.first()
	q.remove(t)
	return t
}

// precedes prefers the client that has fewer slots, and then the resource that has fewer. With byResource, it prefers the
// resource that has fewer, and then the node's own work.
func (q *queue) precedes(f, other *flow) bool {
	if !q.byResource && f.client.running != other.client.running {
		return f.client.running < other.client.running
	}
	if f.resource.running != other.resource.running {
		return f.resource.running < other.resource.running
	}
	return q.byResource && f.key.client == "" && other.key.client != ""
}

// first returns the ticket that has waited longest.
func (f *flow) first() *ticket { return f.waiting.Front().Value.(*ticket) }

// addRunning changes the number of slots that a flow has.
func (f *flow) addRunning(delta int) {
	f.running += delta
	f.client.running += delta
	f.resource.running += delta
}
