package contents

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
)

// This file keeps the list of watched tables up to date. A table that is created anew with
// the same name and columns is the same table, and one whose columns change becomes another.

func (m *mariaDB) watch(ctx context.Context, logRows bool) error {
	stamps, err1 := m.stamps(ctx)
	found, err2 := m.catalogue(ctx)
	triggers, err3 := m.guardTriggers(ctx)
	if err := errors.Join(err1, err2, err3); err != nil {
		return mariaDBError(err)
	}
	old := map[string]*watched{}
	for _, w := range m.tables {
		if now := found[w.quoted]; now != nil && slices.Equal(now.columns, w.columns) {
			old[w.quoted] = w
		} else if !w.dropped {
			w.dropped = true
			if err := m.reconcile(ctx, w); err != nil {
				return err
			}
		}
	}
	for _, quoted := range slices.Sorted(maps.Keys(found)) {
		now := found[quoted]
		if now.columns == nil { // it was dropped while the catalogue was read
			continue
		}
		if now.key == nil {
			now.key = []string{now.columns[0].name}
			now.unique = false
		}
		now.stamp = stamps[now.schema+"/"+now.name]
		if err := m.watchTable(ctx, old[quoted], now, triggers[quoted], logRows); err != nil {
			return fmt.Errorf("the table %s: %w", now.name, err)
		}
	}
	return nil
}

// stamps returns InnoDB's id of each table, which a TRUNCATE changes. A partitioned table has none.
func (m *mariaDB) stamps(ctx context.Context) (map[string]string, error) {
	all := map[string]string{}
	var name, id string
	query := "SELECT name, table_id FROM " + either("information_schema.innodb_sys_tables", "information_schema.innodb_tables")
	return all, m.each(ctx, query, []any{&name, &id}, func() { all[name] = id })
}

// watchTable brings w up to date with the catalogue. w is nil for a new table. triggers has the table's log triggers.
func (m *mariaDB) watchTable(ctx context.Context, w, now *watched, triggers []string, logRows bool) (err error) {
	isNew := w == nil
	if isNew {
		w = &watched{schema: now.schema, relation: len(m.tables), known: map[string]int{}}
		m.tables = append(m.tables, w)
	}
	slices.Sort(triggers)
	slices.Sort(now.referenced)
	hasTriggers := w.triggers != nil && slices.Equal(triggers, w.triggers)
	isLogged := hasTriggers && !w.dropped && slices.Equal(w.referenced, now.referenced)
	isUntouched := isLogged && now.stamp != "" && now.stamp == w.stamp
	w.table = now.table
	w.referenced = now.referenced
	w.cascaded = now.cascaded
	w.slow = w.slow || now.slow
	w.dropped = false
	if isUntouched {
		return nil
	}
	w.stamp = ""
	if !isLogged && !w.busy {
		err = m.addTriggers(ctx, w, triggers)
	}
	if errors.Is(err, ErrLocked) && logRows { // even a transaction that has only read the table keeps new triggers out
		w.busy = true
		w.slow = true
	} else if err != nil {
		return err
	}
	if isNew && !logRows {
		err = m.copyBase(ctx, w)
	} else {
		_, err = m.check(ctx, func(other *watched) bool { return other == w })
	}
	if err == nil {
		w.stamp = now.stamp
	}
	return err
}
