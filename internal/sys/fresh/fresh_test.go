package fresh

import "testing"

func TestCallsDuringAReadingShareTheNext(t *testing.T) {
	var s shared[int]
	var waiting []func() (int, error)
	readings := 0
	s.read = func() (int, error) {
		for len(waiting) < 100 {
			waiting = append(waiting, s.join())
		}
		readings++
		return readings, nil
	}
	if got, _ := s.join()(); got != 1 {
		t.Fatalf("the first caller got reading %d", got)
	}
	for _, result := range waiting {
		if got, _ := result(); got != 2 {
			t.Fatalf("a caller that came during the first reading got reading %d", got)
		}
	}
}
