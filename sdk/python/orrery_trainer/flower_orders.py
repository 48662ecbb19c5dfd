"""What a strategy tells its clients in a round, beside the model.

An *order* is a flat dict. ("type",) is the message's type, ("arrays",) the key of its model, ("record", NAME) the class
of another record, and ("value", NAME, KEY) a value of that. A round's *orders* are by node id, where None stands for
all other nodes.
"""
import base64
import zlib

from flwr.app import RecordDict

from .flower_values import MAPPINGS, pack, unpack


def order_of(message_type, arrays_key, records):
    order = {("type",): message_type, ("arrays",): arrays_key}
    for name, record in records.items():
        order["record", name] = type(record).__name__
        order.update({("value", name, key): value for key, value in record.items()})
    return unpack(pack(order))  # A strategy may change a list in the next round.


def records_of(order):
    records = RecordDict({key[1]: MAPPINGS[kind]() for key, kind in order.items() if key[0] == "record"})
    for key, value in order.items():
        if key[0] == "value":
            records[key[1]][key[2]] = value
    return records


def orders_of(by_node):
    common = by_node[min(by_node)] if by_node else None
    return {None: common, **{node: by_node[node] for node in sorted(by_node) if by_node[node] != common}}


def schedule_of(orders_in, rounds):
    """The orders of all rounds as text. Rounds that differ only by their own number share an entry."""
    def general(order, number):  # No record holds None.
        return order and {key: None if type(value) is int and value == number else value for key, value in order.items()}

    entries = []
    for number in range(1, rounds + 1):
        orders = {node: general(order, number) for node, order in orders_in(number).items()}
        if not entries or entries[-1][1] != orders:
            entries.append((number, orders))
    return base64.b64encode(zlib.compress(pack(entries))).decode()


def scheduled(schedule, number):
    entries = unpack(zlib.decompress(base64.b64decode(schedule)))
    return next(orders for first, orders in reversed(entries) if first <= number)


def order_for(orders, node, number):
    """None where the strategy asks no node."""
    order = orders.get(node, orders[None])
    return order and {key: number if value is None else value for key, value in order.items()}
