package clock

import (
	"testing"
	"time"
)

// A strobe may jump between the two true times of a reading.
func TestJudgeAReadingAcrossAJumpOfTheStrobe(t *testing.T) {
	const period = int64(5 * time.Millisecond)
	for _, swing := range []int64{int64(time.Hour), -int64(time.Hour)} {
		r := row{rate: one, period: period, swing: swing, active: 1}
		bothPositions := []sample{{100, 110, 120}, {period + 100, period + 110 + swing, period + 120}}
		for _, tt := range []struct {
			name    string
			reading sample
			right   bool
		}{
			{"before the jump", sample{period - 10, period - 5, period + 10}, true},
			{"after the jump", sample{period - 10, period + 5 + swing, period + 10}, true},
			{"before the jump back", sample{2*period - 10, 2*period - 5 + swing, 2*period + 10}, true},
			{"after the jump back", sample{2*period - 10, 2*period + 5, 2*period + 10}, true},
			{"between the positions", sample{period - 10, period + swing/2, period + 10}, false},
			{"a jump that is not due", sample{period - 30, period - 20 + swing, period - 10}, false},
			{"a jump that is missing", sample{period + 10, period + 20, period + 30}, false},
		} {
			t.Run(time.Duration(swing).String()+"/"+tt.name, func(t *testing.T) {
				_, err := judge(&r, append([]sample{tt.reading}, bothPositions...))
				if (err == nil) != tt.right {
					t.Errorf("error %v, but the reading is right: %v", err, tt.right)
				}
			})
		}
		if _, err := judge(&r, bothPositions[:1]); err == nil {
			t.Error("one position passes as a strobe")
		}
	}
}
