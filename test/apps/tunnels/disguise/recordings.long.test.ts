/** The stored sessions of the closest comparison still have the sizes of fresh ones. No comparison depends on times. */
import { expect, test } from 'vitest';
import type { SeenSession } from '../../../../src/apps/tunnels/disguise/features.ts';
import { chromiumPath } from '../../../report/chromium.ts';
import { applications } from '../../../support/traffic/applications.ts';
import { recordSession, withSurroundings } from '../../../support/traffic/recording.ts';
import { readRecording } from '../../../support/traffic/recordings.ts';
import { tunnelOver } from '../../../support/traffic/tunnel-use.ts';

/**
 * Sizes of a WebSocket session, whichever packets were read together. Undefined if it ended before the client's first
 * message.
 */
function sizesOf(session: SeenSession): { hello: number; request: number; serverHandshake: number } | undefined {
  const hello = session[0]![0];
  let [request, serverHandshake] = [0, 0];
  for (const [bytes] of session.slice(1)) {
    // TLS's Finished has 80 bytes, so a larger sum includes the request, and the client's next packet is its first
    // message.
    if (bytes > 0 && request > 80) return { hello, request, serverHandshake };
    if (bytes > 0) request += bytes;
    else serverHandshake -= bytes;
  }
  return undefined;
}

const smallestOf = (sessions: readonly SeenSession[]): number =>
  Math.min(...sessions.flat().map(([bytes]) => Math.abs(bytes)));

const shortestHandshakeOf = (sessions: readonly SeenSession[]): number =>
  Math.min(...sessions.flatMap((session) => sizesOf(session)?.serverHandshake ?? []));

const recorded = {
  'editor-node': applications['editor-node'],
  mimic: tunnelOver({ carrier: 'websocket', shaping: 'mimic' }),
};

test.skipIf(chromiumPath === undefined)(
  'fresh sessions of mimic and of the editor have the stored sizes (needs Chromium)',
  async () => {
    const growths = await withSurroundings('tcp', (surroundings) =>
      Promise.all(
        Object.entries(recorded).map(async ([name, application]) => {
          const stored = readRecording('websocket')[name]!;
          const fresh: SeenSession[] = [];
          // A stalled machine ends a session early; it is then recorded again.
          while (fresh.length < 6) {
            const sessions = await Promise.all(
              Array.from({ length: 6 }, () => recordSession(surroundings, application, 'network')),
            );
            fresh.push(...sessions.filter((session) => sizesOf(session) !== undefined));
          }
          const advice = `${name} has changed: record it again with node tools/bench/record-traffic.ts websocket`;
          // Requests are drawn at random.
          for (const [key, slack] of [
            ['hello', 0],
            ['request', 60],
          ] as const) {
            const known = stored.flatMap((session) => sizesOf(session)?.[key] ?? []);
            const isKnown = (size: number): boolean =>
              size >= Math.min(...known) - slack && size <= Math.max(...known) + slack;
            expect(
              fresh.map((session) => sizesOf(session)![key]).filter((size) => !isKnown(size)),
              `${key} of ${advice}`,
            ).toEqual([]);
          }
          expect(smallestOf(fresh), advice).toBeGreaterThanOrEqual(smallestOf(stored) - 2);
          return shortestHandshakeOf(fresh) - shortestHandshakeOf(stored);
        }),
      ),
    );
    // Both servers send the same certificate, so its length tells them apart only if one handshake grows more than the
    // other. Signatures differ by a few bytes.
    expect(Math.max(...growths) - Math.min(...growths), 'the handshake of one server has changed').toBeLessThanOrEqual(
      8,
    );
  },
);
