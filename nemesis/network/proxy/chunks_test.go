package proxy

import (
	"bytes"
	"io"
	"testing"

	"github.com/Shopify/toxiproxy/v2/stream"
)

func TestLongRepliesOfAFilterPassAPipelineWhole(t *testing.T) {
	pipeline := make(chan *stream.StreamChunk, 8)
	replies := filteredReplies{new(filters), stream.NewChanWriter(pipeline)}
	long := bytes.Repeat([]byte("reply"), chunkSize/2)
	for range 2 {
		if _, err := replies.Write(long); err != nil {
			t.Fatal(err)
		}
	}
	close(pipeline)
	var got bytes.Buffer
	_, err := io.CopyBuffer(struct{ io.Writer }{&got}, stream.NewChanReader(pipeline), make([]byte, chunkSize))
	if err != nil || !bytes.Equal(got.Bytes(), bytes.Repeat(long, 2)) {
		t.Errorf("%d of %d bytes arrived: %v", got.Len(), 2*len(long), err)
	}
}
