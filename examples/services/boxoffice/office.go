package main

import (
	"cmp"
	"net/http"
	"strconv"
)

const price = 10

type office struct {
	store
	repaired bool
}

func (o office) signUp(w http.ResponseWriter, r *http.Request) error {
	name, session := r.FormValue("name"), newID()
	err := o.transact(r.Context(), func(tx transaction) error {
		if name == "" || tx.Get("credit/"+name) != "" {
			return refusal("That name is taken.")
		}
		tx.Put("credit/"+name, "0")
		tx.Put("sessions/"+session, name)
		return nil
	})
	if err == nil {
		http.SetCookie(w, &http.Cookie{Name: "session", Value: session, Path: "/", HttpOnly: true})
	}
	return err
}

func (o office) issueVoucher(_ http.ResponseWriter, r *http.Request) error {
	_, err := o.etcd.Put(r.Context(), "vouchers/"+newID(), strconv.Itoa(number(r.FormValue("amount"))))
	return err
}

func (o office) announce(_ http.ResponseWriter, r *http.Request) error {
	_, err := o.etcd.Put(r.Context(), "seats/"+newID(), strconv.Itoa(number(r.FormValue("seats"))))
	return err
}

func (o office) redeem(r *http.Request, user string) error {
	const used = refusal("This voucher has been used.")
	voucher := "vouchers/" + r.PathValue("code")
	amount, err := o.get(r.Context(), voucher)
	if err != nil || amount == "" {
		return cmp.Or[error](err, used)
	}
	return o.transact(r.Context(), func(tx transaction) error {
		if o.repaired && tx.Get(voucher) == "" {
			return used
		}
		tx.Del(voucher)
		add(tx, "credit/"+user, number(amount))
		return nil
	})
}

func (o office) buy(r *http.Request, user string) error {
	const soldOut = refusal("This event is sold out.")
	seats := "seats/" + r.PathValue("id")
	if left, err := o.get(r.Context(), seats); err != nil || number(left) < 1 {
		return cmp.Or[error](err, soldOut)
	}
	return o.transact(r.Context(), func(tx transaction) error {
		if o.repaired && number(tx.Get(seats)) < 1 {
			return soldOut
		}
		if number(tx.Get("credit/"+user)) < price {
			return refusal("You need more credit.")
		}
		add(tx, seats, -1)
		add(tx, "credit/"+user, -price)
		tx.Put("tickets/"+newID(), user)
		return nil
	})
}

func (o office) checkIn(r *http.Request, user string) error {
	id := r.PathValue("id")
	return o.transact(r.Context(), func(tx transaction) error {
		if tx.Get("tickets/"+id) != user || tx.Get("admitted/"+id) != "" {
			return refusal("This ticket is not valid.")
		}
		tx.Put("admitted/"+id, user)
		return nil
	})
}

func (o office) refund(r *http.Request, user string) error {
	const used = refusal("This ticket has been used.")
	id := r.PathValue("id")
	if guest, err := o.get(r.Context(), "admitted/"+id); err != nil || guest != "" {
		return cmp.Or[error](err, used)
	}
	return o.transact(r.Context(), func(tx transaction) error {
		if o.repaired && tx.Get("admitted/"+id) != "" {
			return used
		}
		if tx.Get("tickets/"+id) != user {
			return refusal("This ticket is not valid.")
		}
		tx.Del("tickets/" + id)
		add(tx, "credit/"+user, price)
		return nil
	})
}
