package plan

import (
	"fmt"
	"slices"

	"github.com/lockcheck/lockcheck/internal/explore"
	"github.com/lockcheck/lockcheck/internal/kinds/services/plan/move"
)

// This file spreads faults over the gaps between the lasting effects of a request. For example, a request sends
//
//	UPDATE a; COMMIT; POST /charges; UPDATE b; COMMIT
//
// A fault before the first COMMIT leaves nothing behind, and one after the last leaves nothing undone. Only the two gaps
// around the POST can leave the request half done.

// gapFaults has the themes that interrupt a request, the most thorough first. A killed copy cannot even clean up.
var gapFaults = []string{move.Kill, move.Reset, move.Terminate, LostAnswer, move.APIError}

// gap is the part of a request between two lasting effects. The first gap of a request has the number 1.
type gap struct{ request, number int }

// gapFinder finds the gap in which a story interrupts its request.
type gapFinder [][]int // the lasting effects of each request

func (p *Plan) gapFinder() (f gapFinder) {
	for i := range p.Requests {
		f = append(f, p.lastingEffects(i))
	}
	return f
}

// gapOf returns the gap of a story's fault. ok is false if the fault comes before the first effect, or after the last.
func (f gapFinder) gapOf(s Story) (_ gap, ok bool) {
	effects := f[s.Pair[0]]
	firstUndone := s.Step
	if s.Theme == LostAnswer || s.Theme == move.APITimeout { // the held call has had its effect
		firstUndone++
	}
	done, _ := slices.BinarySearch(effects, firstUndone)
	return gap{request: s.Pair[0], number: done}, 0 < done && done < len(effects)
}

// oneForEachGap returns a story for each gap that has any among byTheme, in the order of the gaps.
// In a gap it prefers the most thorough fault, and then the latest hold, before which the request has done the most.
func (p *Plan) oneForEachGap(byTheme map[string][]Story) (all []Story) {
	finder := p.gapFinder()
	chosen := map[gap]Story{}
	for _, theme := range gapFaults {
		for _, s := range byTheme[theme] {
			g, isInGap := finder.gapOf(s)
			earlier, hasStory := chosen[g]
			isBetter := !hasStory || (earlier.Theme == theme && earlier.Step < s.Step)
			isUsable := s.hasEqualRequests() && !p.restartsSlowly(s)
			if isInGap && isBetter && isUsable {
				chosen[g] = s
			}
		}
	}
	for i, effects := range finder {
		for number := range effects {
			if s, found := chosen[gap{request: i, number: number}]; found {
				all = append(all, s)
			}
		}
	}
	return all
}

// alternateGaps sorts the stories of a fault so that the gaps take turns. The stories outside all gaps share one turn.
func (p *Plan) alternateGaps(stories []Story) {
	finder := p.gapFinder()
	explore.Alternate(stories, func(s Story) string {
		if g, isInGap := finder.gapOf(s); isInGap {
			return fmt.Sprint(g)
		}
		return ""
	})
}
