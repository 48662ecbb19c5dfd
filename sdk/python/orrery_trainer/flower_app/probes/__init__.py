"""The probes of a hunt's baseline run.

The other rules are learned from the app, so a mistake that it makes in every round would become the rule. A probe asks
a question whose answer does not come from the app. It reports a breach only for what no method of learning intends,
and a warning for what some method might.

`exchanges.py` and `client_calls.py` record the run, `verdicts.py` makes the probes, and each other file is one of them.
"""
