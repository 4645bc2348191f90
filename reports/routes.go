package reports

// Route is the result of one route of an application, such as "POST /orders/{id}/pay".
type Route struct {
	Name     string      `json:"name"`
	Result   RouteResult `json:"result" jsonschema:"failed, passed, not tested, not compared, left out, or only reads"`
	Reason   string      `json:"reason,omitempty" jsonschema:"why some or all of its requests were not tested"`
	Stories  int         `json:"stories,omitempty" jsonschema:"stories with its requests that came to a verdict"`
	Harms    []string    `json:"harms,omitempty" jsonschema:"kinds of harm that it has shown, the gravest first"`
	Accepted []string    `json:"accepted,omitempty" jsonschema:"kinds of harm that it has shown, and that are accepted"`
	// Protection does not say that the route is safe: only Result does.
	Protection []string `json:"protection,omitempty" jsonschema:"the locks, indexes and conditions that its calls use, or the word nothing"`
	// Requests may count untested requests for a route that has failed: Reason then says why.
	Requests RequestCounts `json:"requests,omitzero" jsonschema:"what has become of its recorded requests"`
}

// RouteResult is the result of a route.
type RouteResult string

// Results of routes.
const (
	RouteFailed   RouteResult = "failed"
	RoutePassed   RouteResult = "passed"
	RouteUntested RouteResult = "not tested"
	RouteLeftOut  RouteResult = "left out" // by --only, --skip or --shard
	RouteReads    RouteResult = "only reads"
	// RouteUncompared is a route that writes only data which is not compared, as with --ignore.
	RouteUncompared RouteResult = "not compared"
)

// RoutesTested returns how many routes have a verdict, and how many should have one. Routes that only read or
// that the user has left out count for neither.
func (c Coverage) RoutesTested() (tested, all int) {
	for _, r := range c.Routes {
		switch r.Result {
		case RouteFailed, RoutePassed:
			tested++
			all++
		case RouteUntested, RouteUncompared:
			all++
		}
	}
	return tested, all
}
