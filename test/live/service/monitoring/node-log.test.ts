/** Lines of a node's log: one each, whatever is in them, and as long as somebody reads. */
import { expect, it } from 'vitest';
import type { InputTaken } from '../../../../src/live/node/host/journal-entry.ts';
import { LogWatcher } from '../../../../src/live/service/monitoring/log-watcher.ts';
import { NodeLog } from '../../../../src/live/service/monitoring/node-log.ts';

function logged(form: 'json' | 'text', tell: (log: NodeLog) => void): string[] {
  const lines: string[] = [];
  const ids = { run: '0123456789ab', code: 'ba9876543210', node: 'worker-03' };
  tell(new NodeLog({ form, level: 'info', ...ids, write: (line) => void lines.push(line) }));
  return lines;
}

const frame = 'worker-03#0>aggregator-00 UpdateSubmitted round=5 /0';

it('a line has its time, level, network, code, node and frame', () => {
  const tell = (log: NodeLog): void => {
    log.say('debug', 'nobody asked for this');
    log.say('info', 'update-sent', { frame, data: { round: 5, update: new Uint8Array([1, 255]), words: 'a\nb' } });
  };
  const [json, ...more] = logged('json', tell);
  expect(more).toEqual([]);
  expect(JSON.parse(json!)).toEqual({
    time: expect.stringMatching(/^\d{4}-\d\d-\d\dT[\d:.]+Z$/u),
    level: 'info',
    run: '0123456789ab',
    code: 'ba9876543210',
    node: 'worker-03',
    message: 'update-sent',
    frame,
    data: { round: 5, update: { $bytes: '01ff' }, words: 'a\nb' },
  });
  const [text] = logged('text', tell);
  expect(text).toMatch(
    /^\S+Z info {2}worker-03 update-sent round=5 .*words="a\\nb" \[worker-03#0>aggregator-00 .*\]$/u,
  );
});

it('a value that nobody could read is cut short, and the line stays JSON', () => {
  const [line] = logged('json', (log) => log.say('info', 'much', { data: { all: 'x'.repeat(1e6) } }));
  expect(line!.length).toBeLessThan(2_000);
  expect((JSON.parse(line!) as { data: { all: string } }).data.all).toMatch(/… and \d+ characters more$/u);
});

it('a confidential role logs only the observations that it names', () => {
  const lines = logged('text', (log) => {
    const watcher = new LogWatcher(log, 'worker-03', true, ['shown']);
    for (const kind of ['hidden', 'shown']) watcher.wrote({ at: 0, entry: 'observed', kind, data: {} });
  });
  expect(lines).toEqual([expect.stringMatching(/ shown$/u)]);
});

it('a peer with another version is told of by the transport, with its name, and not once more without', () => {
  const lines = logged('text', (log) => {
    const watcher = new LogWatcher(log, 'worker-03');
    for (const reason of ['version', 'stranger', 'version']) watcher.wrote({ at: 0, entry: 'rejected', reason });
  });
  expect(lines).toEqual([expect.stringMatching(/turned away: stranger times=1$/u)]);
});

it('a lost connection is logged once until the link is up again', () => {
  const lines = logged('text', (log) => {
    const watcher = new LogWatcher(log, 'worker-03');
    for (const type of ['linkDown', 'linkDown', 'linkUp', 'linkDown', 'linkDown']) {
      const event = { type, peer: 'worker-04', reason: 'refused' };
      watcher.wrote({ at: 0, entry: 'input', number: 0, input: { at: 0, mono: 0, dice: 0, event }, cause: null });
    }
  });
  const lost = expect.stringMatching(/no connection to worker-04 any more: refused$/u);
  expect(lines).toEqual([lost, expect.stringMatching(/connected to worker-04$/u), lost]);
});

it('an observation that repeats is logged once for each sender whose message leads to it', () => {
  const lines = logged('text', (log) => {
    const watcher = new LogWatcher(log, 'server-00');
    for (const from of ['device-00', 'device-01', 'device-00', 'device-02', undefined]) {
      const brought = from === undefined ? undefined : { incarnation: 0, key: '', occurrence: 0 };
      watcher.wrote({
        at: 0,
        entry: 'input',
        input: { event: { type: 'Update', from } },
        frame: brought,
      } as InputTaken);
      watcher.wrote({ at: 0, entry: 'observed', kind: 'counted', data: { round: 1 } });
      watcher.settled();
    }
  });
  expect(lines.map((line) => /counted round=1 \[(device-\d+)/u.exec(line)?.[1])).toEqual([
    'device-00',
    'device-01',
    'device-02',
  ]);
});
