/** A live phone has its fixed neighbours also where no radio joins them: on its own machine, and over a carrier. */
import { test } from 'vitest';
import { plain } from './scenario.ts';
import { expectPlainResult } from './trial.ts';

test('a post reaches a phone on the same machine, and one behind a tunnel', () =>
  expectPlainResult({ ...plain('mesh'), machines: 'some shared', carrier: 'tunnels', world: 'memory' }));
