/**
 * Trains the classifier on the recorded sessions, prints its accuracy for each carrier, and holds the label against it.
 */
import { readFileSync } from 'node:fs';
import { afterAll, expect, test } from 'vitest';
import { classify, describeRecognition, verdictOf } from '../../../../src/apps/tunnels/disguise/classify.ts';
import { carrierNames, shapings } from '../../../../src/protocols/tunnels/tunnel/addresses.ts';
import { mimicDigest, mimicDigestFile, ordinaryFor, readRecording } from '../../../support/traffic/recordings.ts';

const table = ['carrier   shaping against        sessions balanced accuracy (95 %)'];
afterAll(() => void process.stdout.write(`${table.join('\n')}\n`));

const fewSessions = 30;

test.each(carrierNames)('%s is recognisable with every shaping, as its label says', (carrier) => {
  const recording = readRecording(carrier);
  for (const shaping of shapings) {
    for (const kind of ordinaryFor[carrier]) {
      // The closest case needs all its sessions: classify.long.test.ts judges it.
      if (shaping === 'mimic' && kind === 'editor-node') continue;
      const [ordinary, suspect] = [kind, shaping].map((name) => recording[name]!.slice(0, fewSessions));
      const recognition = classify(ordinary!, suspect!);
      const columns = [
        carrier.padEnd(9),
        shaping.padEnd(7),
        kind.padEnd(14),
        `${ordinary!.length}+${suspect!.length}`.padEnd(8),
      ];
      table.push(`${columns.join(' ')} ${describeRecognition(recognition)}`);
      expect(verdictOf(recognition), `${shaping} against ${kind}`).toBe('recognisable');
    }
  }
});

test('the sessions were recorded with the present shaper and scripts', () => {
  expect(mimicDigest(), 'record them again: node tools/bench/record-traffic.ts websocket').toBe(
    readFileSync(mimicDigestFile, 'utf8'),
  );
});
