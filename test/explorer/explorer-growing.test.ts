/**
 * Runs that are looked at while they go on: simulated ones by their files, live ones by the journals of their nodes.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { EventDetail, Job, RunList, RunSummary } from '../../src/explorer/api.ts';
import { decodeEvents, type EventColumns } from '../../src/explorer/event-columns.ts';
import { ExplorerClient, ringScenario } from '../support/explorer/explorer-client.ts';

const client = new ExplorerClient();

beforeAll(async () => {
  const endless = { tokens: 4, laps: 1_000_000 };
  client.writeScenario('ring.yaml', ringScenario('ring', endless));
  const struck = ringScenario('struck', endless).replace(
    /faults:\n.*\n/u,
    `faults:
  - { id: blow, at: { observe: token-taken, where: { hop: 24 } }, kill: { id: ring-member-03 }, restart: 100ms }
`,
  );
  client.writeScenario('struck.yaml', struck);
  await client.serve();
});

afterAll(() => client.close());

/** Starts a run, and gives its job as soon as there is something to look at. */
async function begun(file: string, world: 'sim' | 'memory'): Promise<Job & { readonly run: string }> {
  const { job: id } = await client.json<Job>('jobs', { method: 'POST', body: { file: `scenarios/${file}`, world } });
  let found: Job | undefined;
  await client.hear((message) => {
    if (message.type === 'job' && message.job.job === id) found = message.job;
    return found !== undefined && (found.run !== null || found.state === 'refused');
  });
  if (found?.run === null) throw new Error(`${file} did not begin: ${found.message}`);
  return found as Job & { readonly run: string };
}

const pathOf = (run: string): string => `runs/${encodeURIComponent(run)}`;
const summaryOf = (run: string): Promise<RunSummary> => client.json(pathOf(run));
const eventsOf = async (run: string): Promise<EventColumns> =>
  decodeEvents(await client.bytes(`${pathOf(run)}/events`));

/** Asks until the run has come so far; a run that does not grow ends with the test's patience. */
async function until(run: string, isFar: (summary: RunSummary) => boolean): Promise<RunSummary> {
  for (;;) {
    const summary = await summaryOf(run);
    if (isFar(summary)) return summary;
    await pause(50);
  }
}

describe('a run that goes on', () => {
  it('is simulated, grows, and is the same run when it has ended', async () => {
    const job = await begun('ring.yaml', 'sim');
    expect(job).toMatchObject({ state: 'running', run: 'ring/1.tmp' });
    const { runs } = await client.json<RunList>('runs');
    expect(runs[0]).toMatchObject({ run: 'ring/1.tmp', scenario: 'ring', verdict: null });
    const early = await until(job.run, ({ events }) => events > 100);
    expect(early).toMatchObject({ run: 'ring/1.tmp', verdict: null, world: 'sim', messages: null });
    const seen = await eventsOf(job.run);
    const later = await until(job.run, ({ events }) => events > early.events);
    expect(later.endUs).toBeGreaterThan(early.endUs);

    const latest = seen.event[seen.count - 1]!;
    const detail = await client.json<EventDetail>(`${pathOf(job.run)}/events/${latest}`);
    expect(detail).toMatchObject({ event: latest, stateRefusal: null });
    const body = { event: latest, edits: [{ kind: 'reseed', salt: 1 }] };
    const branch = client.json(`${pathOf(job.run)}/branches`, { method: 'POST', body });
    await expect(branch).rejects.toThrow('409: ring/1.tmp is still running');

    await client.json(`jobs/${job.job}`, { method: 'DELETE' });
    expect(await client.ended(job)).toMatchObject({ run: 'ring/1', verdict: 'interrupted' });
    // Whoever followed it by its first name finds what has become of it.
    expect(await summaryOf('ring/1.tmp')).toMatchObject({ run: 'ring/1', verdict: 'interrupted' });
    const whole = await eventsOf('ring/1');
    for (const column of ['event', 'atUs', 'cause', 'node', 'kind'] as const) {
      expect([...whole[column].subarray(0, seen.count)]).toEqual([...seen[column]]);
    }
  });

  it('is live, and shows what its nodes do and what is done to them', async () => {
    const job = await begun('struck.yaml', 'memory');
    const livesOf = ({ nodes }: RunSummary) => nodes.find(({ id }) => id === 'ring-member-03')!.lives;
    const struck = await until(job.run, (summary) => livesOf(summary).length === 2);
    expect(struck).toMatchObject({ run: 'struck/1-live-1.tmp', verdict: null, world: 'memory' });
    expect(livesOf(struck)).toMatchObject([{ end: 'killed' }, { end: 'lives' }]);
    const { event, cause } = await eventsOf(job.run);
    const place = [...cause].findLastIndex((one) => one >= 0);
    const detail = await client.json<EventDetail>(`${pathOf(job.run)}/events/${event[place]}`);
    expect(detail).toMatchObject({ event: event[place], cause: cause[place], stateRefusal: null });
    expect(detail.after!.active.length).toBeGreaterThan(0);
    // It may grow no more: a member that begins anew loses the tokens that come to it, and a fast machine has lost all
    // of them by now.
    await client.json(`jobs/${job.job}`, { method: 'DELETE' });
    expect(await client.ended(job)).toMatchObject({ run: 'struck/1-live-1', verdict: 'interrupted' });
    expect(livesOf(await summaryOf(job.run)).length).toBeGreaterThan(1);
  });
});
