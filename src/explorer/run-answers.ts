/** Answers requests about one run: each is a function of the run, the rest of the path, and the parameters. */
import { futureOf, pastOf } from '../analysis/time-travel/causality.ts';
import { nextEvent } from '../analysis/time-travel/next-event.ts';
import { searchRun } from '../analysis/time-travel/search.ts';
import { parseNodeId } from '../kernel/ids.ts';
import type { StoredEvent } from '../run/folder/event-reader.ts';
import { densityBytes, eventBytes } from './answer-columns.ts';
import type { Causality, Chart, Found, NextEvent } from './api.ts';
import { densityCountsMax } from './event-columns.ts';
import { detailOf } from './event-detail.ts';
import { answerLog } from './program-log.ts';
import { maskForRun, trafficOfRun } from './program-masking.ts';
import { wholeNumber, type Query } from './query.ts';
import { RequestRefused } from './request-refused.ts';
import { chartOf } from './role-chart.ts';
import { measuresOf } from './run-measures.ts';
import { faultsWithStates } from './run-summary.ts';
import { eventUpTo, type ShownRun } from './shown-run.ts';
import { answerView } from './system-views.ts';

/** Maximum number of events in one answer, unless the page requests fewer: 9 MB. */
const eventsMax = 200_000;

const foundMax = 1_000;
const relatedMax = 100_000;

/** Answers requests below `/runs/:run`, by the first part of the path after it. */
export async function answerAboutRun(run: ShownRun, words: readonly string[], query: Query): Promise<unknown> {
  const [what = '', which = '', more = ''] = words;
  switch (`${what}${which === '' ? '' : '/:it'}${more === '' ? '' : `/${more}`}`) {
    case 'events':
      return eventBytes(run, rangeOf(query), query.number('limit', { max: eventsMax, otherwise: eventsMax }));
    case 'density':
      return answerDensity(run, query);
    case 'events/:it':
      return { ...(await detailOf(run, eventNamed(run, which))), ...(await refuseBranches(run)) };
    case 'events/:it/causality':
      return answerCausality(run, eventNamed(run, which), query);
    case 'next':
      return answerNext(run, query);
    case 'search':
      return answerSearch(run, query);
    case 'log':
      return answerLog(run, query);
    case 'faults':
      return faultsWithStates(run);
    case 'measures':
      return measuresOf(run);
    case 'charts/:it':
      return answerChart(run, which);
    case 'views/:it':
      return answerView(run, which, query);
    default:
      throw new RequestRefused(404, 'there is no such route for a run');
  }
}

async function refuseBranches(run: ShownRun): Promise<{ branchRefusal?: string }> {
  if (run.standing.world !== 'sim') return { branchRefusal: 'To branch a live run, re-create it with --from-journal.' };
  const { variantRefusal } = await run.scenario().catch(() => ({ variantRefusal: 'its scenario cannot be loaded' }));
  return variantRefusal === undefined ? {} : { branchRefusal: maskForRun(run, `No branches: ${variantRefusal}.`) };
}

const rangeOf = (query: Query) => {
  const entries = (['fromUs', 'toUs', 'from', 'to'] as const).map(
    (name) => [name, query.optionalNumber(name)] as const,
  );
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined)) as Parameters<typeof eventBytes>[1];
};

function eventNamed({ events }: ShownRun, text: string): StoredEvent {
  const place = events.placeOf(wholeNumber('an event', text));
  if (place !== undefined) return events.at(place);
  throw new RequestRefused(
    404,
    `record ${text} of the trace is not an event; the one before it is ${eventUpTo(events, Number(text))}`,
  );
}

function answerDensity(run: ShownRun, query: Query): Promise<Uint8Array<ArrayBuffer>> {
  const lastUs = run.events.length === 0 ? 0 : run.events.at(run.events.length - 1).at;
  const fromUs = query.number('fromUs', { otherwise: 0 });
  const toUs = query.number('toUs', { otherwise: lastUs });
  if (toUs < fromUs) throw new RequestRefused(400, 'toUs is before fromUs');
  const buckets = query.number('buckets', { max: Math.floor(densityCountsMax / run.nodes.length) });
  if (buckets === 0) throw new RequestRefused(400, 'buckets must be at least 1');
  return densityBytes(run, fromUs, toUs, buckets);
}

function answerCausality({ events }: ShownRun, event: StoredEvent, query: Query): Causality {
  const limit = query.number('limit', { max: relatedMax, otherwise: relatedMax });
  const past = pastOf(events, event, limit);
  const future = futureOf(events, event, limit);
  return { past: past.events, future: future.events, isWhole: past.isWhole && future.isWhole };
}

function answerNext(run: ShownRun, query: Query): NextEvent {
  const from = query.number('from');
  const direction = query.choice('direction', ['forward', 'back']);
  const node = query.text('node');
  if (query.text('to') !== 'finding') {
    return { event: nextEvent(run.events, from, direction, node) ?? null, finding: null };
  }
  const found = run.standing.findings
    .map((finding, place) => ({ place, event: eventUpTo(run.events, finding.event), node: finding.node }))
    .filter((one) => (direction === 'forward' ? one.event > from : one.event < from) && (node ?? one.node) === one.node)
    .sort((a, b) => (direction === 'forward' ? a.event - b.event : b.event - a.event));
  return { event: found[0]?.event ?? null, finding: found[0]?.place ?? null };
}

async function answerSearch(run: ShownRun, query: Query): Promise<Found> {
  const role = query.text('role');
  const node = query.text('node');
  const kind = query.text('kind');
  const { found, until } = searchRun(run.events, run.records, {
    traffic: await trafficOfRun(run),
    text: query.text('text') ?? '',
    // The first event has the number 0, so "after no event" is -1.
    after: query.optionalNumber('after') ?? -1,
    limit: query.number('limit', { max: foundMax, otherwise: foundMax }),
    ...(role === undefined ? {} : { role }),
    ...(node === undefined ? {} : { node }),
    ...(kind === undefined ? {} : { kind }),
  });
  const shown = found.map(({ event, excerpt }) => {
    return { event: event.sequence, atUs: event.at, node: event.node, kind: event.kind, excerpt };
  });
  return { events: shown, after: until };
}

async function answerChart(run: ShownRun, name: string): Promise<Chart> {
  const { registry } = await run.scenario();
  const hasNodes = run.nodes.some((id) => parseNodeId(id)?.role === name);
  const role = hasNodes ? registry.roles.get(name) : registry.versions?.get(name);
  if (role === undefined) throw new RequestRefused(404, `the run has no role ${name}`);
  return { ...chartOf(role), role: name };
}
