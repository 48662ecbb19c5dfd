/**
 * A live run through the explorer: started from the page, watched as it happens, and looked at like any other when it
 * is over.
 */
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { EventDetail, Job, RunSummary } from '../../src/explorer/api.ts';
import { decodeEvents, eventSources } from '../../src/explorer/event-columns.ts';
import { ExplorerClient, ringScenario } from '../support/explorer/explorer-client.ts';

const client = new ExplorerClient();

beforeAll(async () => {
  client.writeScenario('ring.yaml', ringScenario('ring', { tokens: 2, laps: 1 }));
  await client.serve();
});

afterAll(() => client.close());

it('nodes of a live run are heard while they run, and their states are folded from their journals', async () => {
  const set = ['faults.crack.at=200ms', 'faults.crack.for=100ms'];
  const body = { file: 'scenarios/ring.yaml', world: 'memory', set };
  const started = await client.json<Job>('jobs', { method: 'POST', body });
  const heard: { node: string; isRunning: boolean }[] = [];
  let isRunning = true;
  await client.hear((message) => {
    if (message.type === 'job') isRunning = message.job.state !== 'ended';
    else heard.push(...message.observations.map(({ node }) => ({ node, isRunning })));
    return !isRunning;
  });
  expect(heard.filter((one) => one.isRunning && one.node.startsWith('ring-')).length).toBeGreaterThan(0);

  const { run } = await client.ended(started);
  const path = `runs/${encodeURIComponent(run!)}`;
  const summary = await client.json<RunSummary>(path);
  expect(summary).toMatchObject({ world: 'memory', scenario: 'ring' });
  const events = decodeEvents(await client.bytes(`${path}/events`));
  const row = [...events.source].findIndex(
    (source, place) =>
      eventSources[source] === 'message' && summary.nodes[events.node[place]!]!.id === 'ring-member-02',
  );
  const detail = await client.json<EventDetail>(`${path}/events/${events.event[row]}`);
  expect(detail).toMatchObject({ from: summary.nodes[events.causeNode[row]!]!.id, stateRefusal: null });
  expect(detail.after!.active.length).toBeGreaterThan(0);
  const edits = [{ kind: 'reseed', salt: 1 }];
  const branch = client.json(`${path}/branches`, { method: 'POST', body: { event: events.event[row], edits } });
  await expect(branch).rejects.toThrow('ran live, and a live run cannot be repeated');
});
