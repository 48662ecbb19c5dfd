"""Runs a whole Flower project for the simulator: `python -m orrery_trainer.flower_app FOLDER`.

Real Flower gives the ServerApp a process for each run, and the ClientApp one for each message. Here they share one
interpreter, which imports libraries once. Each gets a `VirtualProcess` with its own clock, threads, generators, project
modules and files. `host.py` has the calls.
"""
