/**
 * A program: runs every scenario that ships, with the surrogate where it trains, and prints one line a
 * run. It is run under several versions of Node, whose lines must be equal.
 */
import { pinnedScenarios, traceLine } from '../support/simulations/pinned-traces.ts';

for (const file of pinnedScenarios()) process.stdout.write(`${await traceLine(file)}\n`);
