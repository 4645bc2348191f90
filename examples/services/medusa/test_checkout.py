"""An ordinary end-to-end test of a Medusa shop: two customers order, and the shop takes and refunds money. It never sends two requests at once."""
import json
import os
import urllib.error
import urllib.request

headers, client = {"Content-Type": "application/json"}, urllib.request.build_opener(urllib.request.ProxyHandler({}))


def call(path, method="POST", **body):
    request = urllib.request.Request(os.environ["BASE_URL"] + path, json.dumps(body).encode() if method == "POST" else None, headers, method=method)
    try:
        return json.load(client.open(request))
    except urllib.error.HTTPError as e:
        raise SystemExit(f"{path}: {e.code} {e.read()}")


headers["Authorization"] = "Bearer " + call("/auth/user/emailpass", email="shop@example.com", password="for-tests")["token"]
region = call("/admin/regions", name="Europe", currency_code="eur", countries=["de"], payment_providers=["pp_system_default"])["region"]["id"]
channel = call("/admin/sales-channels", name="web")["sales_channel"]["id"]
key = call("/admin/api-keys", title="web", type="publishable")["api_key"]
call(f"/admin/api-keys/{key['id']}/sales-channels", add=[channel])
headers["x-publishable-api-key"] = key["token"]
variant = call("/admin/products", title="Book", status="published", sales_channels=[{"id": channel}], options=[{"title": "Form", "values": ["PDF"]}],
               variants=[{"title": "PDF", "manage_inventory": False, "options": {"Form": "PDF"}, "prices": [{"currency_code": "eur", "amount": 100}]}])["product"]["variants"][0]["id"]
call("/admin/promotions", code="TEN", type="standard", status="active", limit=2,
     application_method={"type": "fixed", "target_type": "order", "value": 10, "currency_code": "eur"})

carts = []
for name in "ada", "bob":
    cart = call("/store/carts", region_id=region, email=f"{name}@example.com")["cart"]["id"]
    call(f"/store/carts/{cart}/line-items", variant_id=variant, quantity=1)
    call(f"/store/carts/{cart}/promotions", promo_codes=["TEN"])
    collection = call("/store/payment-collections", cart_id=cart)["payment_collection"]["id"]
    call(f"/store/payment-collections/{collection}/payment-sessions", provider_id="pp_system_default")
    carts.append(cart)
orders = [call(f"/store/carts/{cart}/complete")["order"]["id"] for cart in carts]

payment = call(f"/admin/orders/{orders[0]}", "GET")["order"]["payment_collections"][0]["payments"][0]["id"]
call(f"/admin/payments/{payment}/capture")
call(f"/admin/payments/{payment}/refund", amount=30)
call(f"/admin/orders/{orders[0]}/cancel")
