package redis

import (
	"context"
	"slices"
	"strings"
)

// Mentions implements servers.Eraser. An entry is a key.
func (s *server) Mentions(_ context.Context, text string) ([]string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.replica {
		return nil, nil
	}
	s.setTime(s.site.Now())
	return slices.DeleteFunc(s.redis.Keys(), func(key string) bool { return !strings.Contains(key, text) }), nil
}

// Erase implements servers.Eraser.
func (s *server) Erase(_ context.Context, name, _ string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, err := s.run([]string{"DEL", name})
	return err
}
