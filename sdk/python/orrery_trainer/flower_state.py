"""The attributes of a strategy as data, so that any process of any aggregator can take the next step."""
import random

import numpy as np

from .flower_values import NotData, pack, unpack


def _accessors(value):
    """How to read and write the state of an object that stays in its place; None for any other."""
    if isinstance(value, np.random.Generator):
        return lambda: value.bit_generator.state, lambda state: setattr(value.bit_generator, "state", state)
    if isinstance(value, np.random.RandomState):
        return value.get_state, value.set_state
    if type(value) is random.Random:
        return value.getstate, value.setstate
    if hasattr(type(value), "load_state_dict"):
        return value.state_dict, value.load_state_dict
    return None


def _packed(value):
    accessors = _accessors(value)
    return pack(accessors[0]() if accessors else value)


class Attributes:
    """Those of `owners`, a list of objects that have just been built."""

    def __init__(self, owners):
        self._owners = owners
        self._built, self._first = dict(self._all()), {}
        for key, value in self._built.items():
            try:
                self._first[key] = _packed(value)
            except NotData:
                pass

    def _all(self):
        return [((place, name), value) for place, owner in enumerate(self._owners) for name, value in vars(owner).items()]

    def unkept(self):
        """The names of objects within which a change is not seen."""
        others = {key: value for key, value in self._built.items() if key not in self._first}
        return [name for (_, name), value in others.items() if not callable(value) and all(value is not owner for owner in self._owners)]

    def save(self, is_whole):
        """Unless `is_whole`, values that are as they were built are left out: a path or a date differs between members."""
        state = {}
        for key, value in self._all():
            if key not in self._first and key in self._built and value is self._built[key]:
                continue
            try:
                packed = _packed(value) if _accessors(self._built.get(key)) else pack(value)
            except NotData as kind:
                remedy = "keep numbers, texts, arrays and records, in lists or dicts"
                raise TypeError(f"the strategy's attribute {key[1]} holds a {kind}, which cannot reach other aggregators: {remedy}") from None
            if is_whole or packed != self._first.get(key):
                state[key] = packed
        return pack(dict(sorted(state.items())))

    def restore(self, saved):
        for owner in self._owners:
            vars(owner).clear()
        values = dict(self._built)
        for key, packed in {**self._first, **({} if saved is None else unpack(saved))}.items():
            if accessors := _accessors(values.get(key)):
                accessors[1](unpack(packed))
            else:
                values[key] = unpack(packed)
        for (place, name), value in values.items():
            vars(self._owners[place])[name] = value
