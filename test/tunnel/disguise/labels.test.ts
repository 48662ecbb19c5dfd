/** Trains the classifier on the recorded sessions, prints its accuracy for each carrier, and holds the labels against it. */
import { readFileSync } from 'node:fs';
import { afterAll, expect, test } from 'vitest';
import { carrierNames } from '../../../src/tunnel/carriers/carrier.ts';
import { classify, describeRecognition, verdictOf } from '../../../src/tunnel/disguise/classify.ts';
import { labelOf } from '../../../src/tunnel/disguise/labels.ts';
import { shapings } from '../../../src/tunnel/disguise/shaping.ts';
import { mimicDigest, mimicDigestFile, ordinaryFor, readRecording } from '../../support/traffic/recordings.ts';

const table = ['carrier   shaping against        sessions balanced accuracy (95 %)'];
afterAll(() => void process.stdout.write(`${table.join('\n')}\n`));

/** So many sessions show that a carrier is recognisable. A label that claims more is judged on all. */
const fewSessions = 30;

test.each(carrierNames)('no label of %s claims more than was measured', (carrier) => {
  const recording = readRecording(carrier);
  for (const shaping of shapings) {
    const { resembles, isRecognisable } = labelOf(carrier, shaping);
    const blendsWith = ordinaryFor[carrier].filter((kind) => {
      const [ordinary, suspect] = [kind, shaping].map((name) => recording[name]!.slice(0, kind === resembles ? Infinity : fewSessions));
      const recognition = classify(ordinary!, suspect!);
      const columns = [carrier.padEnd(9), shaping.padEnd(7), kind.padEnd(14), `${ordinary!.length}+${suspect!.length}`.padEnd(8)];
      table.push(`${columns.join(' ')} ${describeRecognition(recognition)}: ${verdictOf(recognition)}`);
      return verdictOf(recognition) === 'blends';
    });
    const isEarned = isRecognisable || blendsWith.some((kind) => kind === resembles);
    expect(isEarned, `${carrier} with ${shaping} must be labelled recognisable`).toBe(true);
  }
});

test('the sessions were recorded with the present shaper and scripts', () => {
  expect(mimicDigest(), 'record them again: node bench/record-traffic.ts websocket').toBe(readFileSync(mimicDigestFile, 'utf8'));
});
