package summary

import (
	"fmt"
	"math"
	"strings"

	"github.com/lockcheck/lockcheck/reports"
)

// confidence is the confidence level of the reported bounds.
const confidence = 0.95

// upperBound returns the upper confidence limit of an event's rate if it occurred
// in k of n independent runs. It is the exact one-sided bound of Clopper and
// Pearson (Biometrika 26, 1934): the rate at which k or fewer occurrences have the
// probability 1 - confidence. For k = 0 that is 1 - (1-confidence)^(1/n). If runs
// of several kinds are counted together, it bounds the mean of their rates,
// because k or fewer occurrences are most probable if all rates are equal
// (Hoeffding, 1956).
func upperBound(k, n int) float64 {
	switch {
	case n <= 0 || k >= n:
		return 1
	case k <= 0:
		return -math.Expm1(math.Log1p(-confidence) / float64(n))
	}
	low, high := float64(k)/float64(n), 1.0
	for range 100 { // each iteration halves the interval
		mid := (low + high) / 2
		if atMost(k, n, mid) > 1-confidence {
			low = mid
		} else {
			high = mid
		}
	}
	return high
}

// atMost returns the probability of k or fewer occurrences in n runs at the rate p,
// with 0 < p < 1.
func atMost(k, n int, p float64) float64 {
	sum := 0.0
	for i := range k + 1 {
		sum += math.Exp(choose(n, i) + float64(i)*math.Log(p) + float64(n-i)*math.Log1p(-p))
	}
	return sum
}

// choose returns the logarithm of the binomial coefficient n over k.
func choose(n, k int) float64 {
	lg := func(x int) float64 { l, _ := math.Lgamma(float64(x) + 1); return l }
	return lg(n) - lg(k) - lg(n-k)
}

// Rate says how often runs had violations that count, and bounds the rate.
func Rate(runs []*reports.Run) string {
	var decided, violations, faults, grants int
	what, of := "violation", ""
	if len(runs) > 0 && len(runs[0].Gate) > 0 {
		of = " of " + strings.Join(runs[0].Gate, ", ")
	}
	for _, r := range runs {
		if len(r.Known) > 0 {
			what = "new violation"
		}
		switch r.Status {
		case reports.Violation:
			violations++
		case reports.Pass:
		default:
			continue // such a run says nothing about the rate
		}
		decided++
		faults += r.Faults
		grants += r.GrantsUnderFault
	}
	if decided == 0 {
		return fmt.Sprintf("%s, all inconclusive", reports.Counted(len(runs), "run"))
	}
	s := fmt.Sprintf("%s%s in %s with %s and %s under fault",
		reports.Counted(violations, what), of, reports.Counted(decided, "run"), reports.Counted(faults, "fault"), reports.Counted(grants, "grant"))
	if violations == decided {
		return s
	}
	return s + fmt.Sprintf("; with 95 %% confidence the rate is below %s", percent(upperBound(violations, decided)))
}

// percent formats p as a percentage, rounded up because it is a bound.
func percent(p float64) string {
	digits := 0
	for limit := 0.1; p < limit && digits < 6; limit /= 10 {
		digits++
	}
	scale := math.Pow10(digits)
	return fmt.Sprintf("%.*f %%", digits, math.Ceil(p*100*scale-1e-9)/scale) // ignores floating-point errors
}
