"""The ring of tools/bench/scenarios/ring-200.yaml by SimPy's callbacks, its fastest form. Prints inputs and processor seconds as JSON.

It has the same tokens, acknowledgements, timers, latency, loss and partition. It has no trace, schemas, bandwidth or properties.
An input is a message that arrives or a timer that fires; SimPy cannot cancel a timer, and stale ones are not counted.
"""
import json
import random
import sys
import time
from collections import deque

import simpy

MEMBERS, LAPS = 200, 2
TOKENS = 20 if '--tiny' in sys.argv else 200
world = simpy.Environment()
chance = random.Random(1)
counts = {'inputs': 0, 'home': 0}


class Member:
    def __init__(self, index):
        self.index, self.side = index, 1 <= index <= 100
        self.waiting, self.in_hand, self.timer = deque(), None, None
        self.passed = self.taken = self.repeats = 0

    def send(self, to, handler, message):
        if chance.random() >= 0.01 and not (self.side != to.side and 10 <= world.now < 12):
            world.timeout(0.001 + chance.expovariate(1 / 0.019), message).callbacks.append(handler)

    def transmit(self):
        to = ring[(self.index + 1) % MEMBERS]
        self.send(to, to.on_token, (self, self.passed, self.in_hand + 1))
        self.timer = world.timeout(0.2 * min(1 + self.repeats, 8) * (1 + 0.5 * chance.random()))
        self.timer.callbacks.append(self.on_timer)

    def pass_next(self):
        self.in_hand, self.timer = self.waiting.popleft() if self.waiting else None, None
        if self.in_hand is not None:
            self.passed, self.repeats = self.passed + 1, 0
            self.transmit()

    def on_token(self, event):
        counts['inputs'] += 1
        sender, turn, hop = event.value
        self.send(sender, sender.on_acknowledgement, turn)
        if turn <= self.taken:
            return
        self.taken = turn
        if hop >= MEMBERS * LAPS:
            counts['home'] += 1
            return
        self.waiting.append(hop)
        if self.in_hand is None:
            self.pass_next()

    def on_acknowledgement(self, event):
        counts['inputs'] += 1
        if self.in_hand is not None and event.value == self.passed:
            self.pass_next()

    def on_timer(self, event):
        if event is self.timer:
            counts['inputs'] += 1
            self.repeats += 1
            self.transmit()


began = time.process_time()
ring = [Member(index) for index in range(MEMBERS)]
ring[0].waiting.extend([0] * TOKENS)
ring[0].pass_next()
world.run()
assert counts['home'] == TOKENS
print(json.dumps({'events': counts['inputs'], 'seconds': time.process_time() - began}))
