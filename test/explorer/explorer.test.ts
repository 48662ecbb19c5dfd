/** What the explorer answers about a run: a small one, whose every answer is held against its trace. */
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type {
  Causality,
  Chart,
  EventDetail,
  Found,
  NextEvent,
  RunList,
  RunSummary,
  Session,
} from '../../src/explorer/api.ts';
import { decodeDensity, decodeEvents, eventSources, type EventColumns } from '../../src/explorer/event-columns.ts';
import type { TraceRecord } from '../../src/judge/trace-reader.ts';
import { sha256Node } from '../../src/platform/sha256.ts';
import { eventOrigins } from '../../src/run/folder/event-format.ts';
import { openRunFolder } from '../../src/run/folder/open.ts';
import { ExplorerClient, ringScenario } from '../support/explorer/explorer-client.ts';
import { storeRun } from '../support/simulations/stored-run.ts';

const client = new ExplorerClient();
const run = 'runs/lossy%2F1';
let records: readonly TraceRecord[];
let summary: RunSummary;
let events: EventColumns;

beforeAll(async () => {
  client.writeScenario('lossy.yaml', ringScenario('lossy'));
  const folder = join(client.root, 'runs', 'lossy', '1');
  await storeRun(join(client.root, 'scenarios', 'lossy.yaml'), folder);
  const stored = openRunFolder(folder, { sha256: sha256Node });
  records = [...stored.trace!.reader.records()];
  stored.close();
  await client.explorer.open(folder);
  await client.serve();
  summary = await client.json(run);
  events = decodeEvents(await client.bytes(`${run}/events`));
});

afterAll(() => client.close());

const rows = (): { event: number; node: string; kind: string; source: string; cause: number; at: number }[] =>
  Array.from({ length: events.count }, (_, row) => ({
    event: events.event[row]!,
    node: summary.nodes[events.node[row]!]!.id,
    kind: summary.kinds[events.kind[row]!]!,
    source: eventSources[events.source[row]!]!,
    cause: events.cause[row]!,
    at: events.atUs[row]!,
  }));

describe('a run as a whole', () => {
  it('is the one that was named, and stands in the list', async () => {
    expect(await client.json<Session>('session')).toEqual({ version: '0', run: 'lossy/1', refusal: null });
    const { runs } = await client.json<RunList>('runs');
    expect(runs).toMatchObject([
      { run: 'lossy/1', scenario: 'lossy', seed: 1, verdict: 'pass', isPartial: false, branchOf: null },
    ]);
  });

  it('has its nodes with their lives, and its faults as bands', () => {
    expect(summary.nodes.map(({ id }) => id)).toHaveLength(12);
    expect(summary.nodes.at(-1)).toMatchObject({
      id: 'ring-starter-00',
      role: 'ring-starter',
      lie: null,
      lives: [{ end: 'finished' }],
    });
    const [crack] = summary.faults;
    expect(crack).toMatchObject({ id: 'crack', beginUs: 2_000_000, endUs: 3_500_000 });
    expect(crack!.nodes).toEqual(expect.arrayContaining(['ring-member-00', 'ring-member-04']));
  });

  it('numbers sources of events as its file does', () => {
    expect(eventSources).toEqual(eventOrigins);
  });
});

describe('the columns of a run', () => {
  it('have every input, with who caused it and when', () => {
    const inputs = records.filter(({ kind }) => kind === 'input');
    const given = rows().filter(({ source }) => source !== 'lost');
    expect(given.map(({ event, node, at }) => [event, node, at])).toEqual(
      inputs.map(({ sequence, node, at }) => [sequence, node, at]),
    );
    for (let row = 0; row < events.count; row += 1) {
      if (events.cause[row] === -1) continue;
      const cause = records[events.cause[row]!]!;
      expect([events.causeAtUs[row], summary.nodes[events.causeNode[row]!]!.id]).toEqual([cause.at, cause.node]);
    }
  });

  it('can be had in part, and say how many there are', async () => {
    const part = decodeEvents(await client.bytes(`${run}/events?fromUs=1000000&toUs=2000000&limit=5`));
    const inside = rows().filter(({ at }) => at >= 1_000_000 && at <= 2_000_000);
    expect([part.count, part.total]).toEqual([5, inside.length]);
    expect([...part.event]).toEqual(inside.slice(0, 5).map(({ event }) => event));
    const one = decodeEvents(await client.bytes(`${run}/events?from=${inside[3]!.event}&to=${inside[3]!.event}`));
    expect([...one.event]).toEqual([inside[3]!.event]);
  });

  it('come as counts by node and time, where there are too many', async () => {
    const { counts, nodes, buckets } = decodeDensity(await client.bytes(`${run}/density?buckets=7`));
    const perNode = summary.nodes.map(({ id }) => rows().filter(({ node }) => node === id).length);
    const sumOf = (node: number): number =>
      counts.subarray(node * buckets, (node + 1) * buckets).reduce((a, b) => a + b, 0);
    const counted = Array.from({ length: nodes }, (_, node) => sumOf(node));
    expect(counted).toEqual(perNode);
  });
});

describe('one event', () => {
  const detail = (event: number): Promise<EventDetail> => client.json(`${run}/events/${event}`);

  it('tells what was given and asked for, as the trace does', async () => {
    const { event, node, cause } = rows().find(
      ({ kind, node: id }) => kind === 'TokenPassed' && id === 'ring-member-03',
    )!;
    const told = await detail(event);
    const from = records[cause]!.node;
    expect(told).toMatchObject({
      event,
      node,
      cause,
      from,
      role: 'ring-member',
      source: 'message',
      stateRefusal: null,
    });
    const sent = told.commands.filter((command) => (command as { type: string }).type === 'send');
    const traced = records
      .slice(
        event + 1,
        records.findIndex(({ kind, sequence }) => kind === 'input' && sequence > event),
      )
      .filter(({ kind, value }) => kind === 'commands' && (value as readonly unknown[])[0] === 'send');
    expect(sent.length).toBeGreaterThan(0);
    expect(sent.map((command) => (command as { to: string }).to)).toEqual(
      traced.map(({ value }) => (value as readonly unknown[])[1]),
    );
    const arrivals = told.arrivals.filter((arrival) => arrival !== null);
    expect(arrivals).toHaveLength(sent.length);
    for (const arrival of arrivals) expect(rows().find((row) => row.event === arrival)!.cause).toBe(event);
  });

  it('leaves its node as the next event finds it, in states that its chart has', async () => {
    const chart = await client.json<Chart>(`${run}/charts/ring-member`);
    const known = new Set(chart.states.map(({ id }) => id));
    const own = rows()
      .filter(({ node, source }) => node === 'ring-member-05' && source !== 'lost')
      .slice(0, 12);
    const told = await Promise.all(own.toReversed().map(({ event }) => detail(event)));
    told.reverse();
    expect(told[0]!.before).toBeNull();
    for (const [index, { after }] of told.slice(0, -1).entries()) expect(told[index + 1]!.before).toEqual(after);
    expect(new Set(told.flatMap(({ after }) => after!.active)).size).toBeGreaterThan(1);
    for (const { after } of told) for (const state of after!.active) expect(known).toContain(state);
  });

  it('may be a message that never came', async () => {
    const lost = rows().find(({ source }) => source === 'lost')!;
    const told = await detail(lost.event);
    expect(told).toMatchObject({
      source: 'lost',
      fate: 'lost',
      from: records[lost.cause]!.node,
      input: { kind: lost.kind },
      before: null,
    });
  });

  it('is refused in words where a record is none', async () => {
    const command = records.find(({ kind }) => kind === 'commands')!;
    await expect(detail(command.sequence)).rejects.toThrow(
      `record ${command.sequence} of the trace is not an event; the one before it is`,
    );
    await expect(detail(10 ** 9)).rejects.toThrow('is not an event');
  });
});

describe('travelling through a run', () => {
  it('steps forward and back, over all nodes and on one', async () => {
    const all = rows().filter(({ source }) => source !== 'lost');
    const next = async (query: string): Promise<number | null> =>
      (await client.json<NextEvent>(`${run}/next?${query}`)).event;
    expect(await next(`from=${all[10]!.event}&direction=forward`)).toBe(all[11]!.event);
    expect(await next(`from=${all[10]!.event}&direction=back`)).toBe(all[9]!.event);
    const { node, event } = all[10]!;
    const own = all.filter((row) => row.node === node);
    const place = own.findIndex((row) => row.event === event);
    expect(await next(`from=${event}&direction=forward&node=${node}`)).toBe(own[place + 1]!.event);
    expect(await next(`from=${all[0]!.event}&direction=back`)).toBeNull();
    expect(await next(`from=0&direction=forward&to=finding`)).toBeNull();
  });

  it('knows the causal past and future, as following every cause finds them', async () => {
    const given = rows().filter(({ source }) => source !== 'lost');
    const { event } = given[120]!;
    const before = new Map<number, number[]>();
    const latest = new Map<string, number>();
    for (const one of given) {
      before.set(
        one.event,
        [one.cause, latest.get(one.node) ?? -1].filter((cause) => cause >= 0),
      );
      latest.set(one.node, one.event);
    }
    const pastOf = (of: number): Set<number> => {
      const past = new Set<number>();
      const open = [...before.get(of)!];
      for (let cause = open.pop(); cause !== undefined; cause = open.pop()) {
        if (!past.has(cause)) open.push(...before.get(cause)!);
        past.add(cause);
      }
      return past;
    };
    const { past, future, isWhole } = await client.json<Causality>(`${run}/events/${event}/causality`);
    expect(isWhole).toBe(true);
    expect(past).toEqual([...pastOf(event)].sort((a, b) => b - a));
    const inputs = new Set(given.map((one) => one.event));
    expect(future.filter((one) => inputs.has(one))).toEqual(
      given.filter((one) => pastOf(one.event).has(event)).map((one) => one.event),
    );
    const short = await client.json<Causality>(`${run}/events/${event}/causality?limit=3`);
    expect(short).toMatchObject({ past: past.slice(0, 3), isWhole: false });
  });

  it('searches by role, kind and text', async () => {
    const search = (query: string): Promise<Found> => client.json(`${run}/search?${query}`);
    // Each answer says how far it came, because a search ends after a while; whoever asks goes on from there.
    const searchAll = async (query: string): Promise<Found['events']> => {
      const all: Found['events'][number][] = [];
      for (let after: number | null = -1; after !== null;) {
        const found: Found = await search(after === -1 ? query : `${query}&after=${after}`);
        all.push(...found.events);
        after = found.after;
      }
      return all;
    };
    const found = await searchAll('role=ring-starter&kind=TokenPassed&text=turn%3D2');
    const inputs = records.filter(({ kind }) => kind === 'input');
    const told = inputs.filter(({ node, value }) => {
      const { kind: type, turn } = (value as readonly { kind?: string; turn?: number }[]).at(-1)!;
      return node === 'ring-starter-00' && type === 'TokenPassed' && turn === 2;
    });
    expect(told.length).toBeGreaterThan(0);
    expect(found.filter(({ excerpt }) => excerpt.includes('turn:2')).map(({ event }) => event)).toEqual(
      expect.arrayContaining(told.map(({ sequence }) => sequence)),
    );
    const own = rows().filter(({ node }) => node === 'ring-member-01');
    expect((await search('node=ring-member-01&limit=2')).events.length).toBeLessThanOrEqual(2);
    expect((await searchAll('node=ring-member-01&limit=2')).map(({ event }) => event)).toEqual(
      own.map(({ event }) => event),
    );
    expect(await searchAll('text=nobody%20says%20this')).toEqual([]);
  });
});
