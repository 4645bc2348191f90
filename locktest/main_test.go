package locktest_test

import (
	"testing"

	"github.com/lockcheck/lockcheck/internal/sys/guard/guardtest"
)

func TestMain(m *testing.M) { guardtest.Main(m) }
