package proxy

import (
	"cmp"
	"math"

	"github.com/Shopify/toxiproxy/v2/stream"
	"github.com/Shopify/toxiproxy/v2/toxics"
)

// shaper runs toxiproxy's toxics "bandwidth" and "slicer" for a gate. The gate keeps all data
// until it has sent the pieces that come out. So a cut also stops data that is inside the
// toxics, and removing them loses nothing.
type shaper struct {
	in      chan *stream.StreamChunk
	out     chan *stream.StreamChunk
	stopped chan struct{}
	portion int                 // the most bytes that may be inside the toxics
	inside  int                 // bytes that went in and are not sent yet
	piece   *stream.StreamChunk // came out and is not sent yet; nil for none
}

// newShaper starts the toxics of a pace. The caller must call stop.
func newShaper(p Pace) *shaper {
	s := &shaper{in: make(chan *stream.StreamChunk, 1), stopped: make(chan struct{}), portion: math.MaxInt}
	s.out = s.in
	switch kilobytes := p.Rate / 1000; {
	case kilobytes > 0:
		// An interrupt would make this toxic write to the program's global log. Instead, it gets
		// only the data of 10 ms at a time, and ends soon after its input.
		s.portion = kilobytes * 10
		s.add(&toxics.BandwidthToxic{Rate: int64(kilobytes)}, nil)
	case p.Rate > 0: // below the unit of "bandwidth"
		s.add(&toxics.SlicerToxic{AverageSize: 1, Delay: 1e6 / p.Rate}, s.stopped)
	}
	if p.Slice > 0 || p.Pause > 0 {
		s.add(&toxics.SlicerToxic{AverageSize: cmp.Or(max(p.Slice, 0), math.MaxInt), Delay: int(p.Pause.Microseconds())}, s.stopped)
	}
	return s
}

// add appends a toxic to the pipeline.
func (s *shaper) add(toxic toxics.Toxic, interrupt chan struct{}) {
	in := s.out
	s.out = make(chan *stream.StreamChunk)
	stub := toxics.NewToxicStub(in, s.out)
	stub.Interrupt = interrupt
	go func() {
		toxic.Pipe(stub)
		stub.Close()
		discard(in)
	}()
}

// feed gives the toxics the beginning of the unsent data, unless they still have some.
func (s *shaper) feed(unsent []byte) {
	if s.inside == 0 {
		s.inside = min(len(unsent), s.portion)
		s.in <- &stream.StreamChunk{Data: unsent[:s.inside]}
	}
}

// sent notes that the gate has sent the piece.
func (s *shaper) sent() {
	s.inside -= len(s.piece.Data)
	s.piece = nil
}

// stop ends the toxics without waiting for them.
func (s *shaper) stop() {
	close(s.in)
	close(s.stopped)
	go discard(s.out)
}

func discard(chunks <-chan *stream.StreamChunk) {
	for range chunks {
	}
}
