"""Writes two-clusters.csv, the table of ifca.yaml: python3 two-clusters.py > two-clusters.csv

Each of eight devices has 60 noisy points around three centres in a plane, and the label names the centre. Every second
device sees the plane rotated by 180 degrees, as in the rotated MNIST of the IFCA paper, so no one model suits all.
"""
import math
import random

random.seed(1)
print("device,x,y,label")
for device in range(8):
    for row in range(60):
        centre = row % 3
        angle = 2 * math.pi * centre / 3 + math.pi * (device % 2)
        x = math.cos(angle) + random.gauss(0, 0.35)
        y = math.sin(angle) + random.gauss(0, 0.35)
        print(f"{device},{x:.2f},{y:.2f},{'abc'[centre]}")
