/** What the report and the summary of a run show of inference. */
import type { ReportDefinition, ReportReader } from '../../../authoring/actors/system.ts';
import { counted, printable } from '../../../kernel/text/plain-words.ts';
import { tableOf, type TableCell, type Table } from '../../../kernel/text/table.ts';
import type { Micros } from '../../../kernel/time.ts';
import { spanWords } from '../../../protocols/inference/placement/words.ts';
import { ReceiptsByServer, receiptsListing } from '../receipts/report.ts';
import { InferenceHistory, paceOf, secondsOf, type SeenRequest, type Stint } from './history.ts';

const requestsMax = 12;
const serversMax = 40;
const charactersMax = 400;
const pointsMax = 300;
const incidentsMax = 200;
const misconfiguredMax = 6;
const drawnLayersMax = 64;

/** A model writes what it likes, so its text gets one line without control characters. */
function lineOf(text: string): string {
  const line = printable(text.slice(0, charactersMax).replaceAll('\n', '↵').replaceAll('\t', ' '));
  return text.length > charactersMax ? `${line}…` : line;
}

function textRow({ name, prompt, tokens }: SeenRequest): Record<string, TableCell> {
  const answer = tokens.map(({ text = '' }) => text).join('');
  return {
    request: name,
    text: prompt === null ? `private: ${counted(tokens.length, 'token')}` : `[${lineOf(prompt)}]${lineOf(answer)}`,
  };
}

function paceRow(request: SeenRequest): Record<string, TableCell> {
  const { name, end, tokens, replacements } = request;
  const { firstSeconds, pauseSeconds, tokensPerSecond } = paceOf(request);
  return {
    request: name,
    end: end ?? 'unfinished',
    tokens: tokens.length,
    first_token_s: firstSeconds,
    longest_pause_s: pauseSeconds,
    tokens_per_s: tokensPerSecond,
    replaced: replacements,
  };
}

function problemsTable({ requests, incidents }: InferenceHistory): Table {
  const settings = incidents
    .filter(({ what }) => what === 'misconfigured')
    .slice(0, misconfiguredMax)
    .map(({ server, words }) => ({ node: lineOf(server), problem: lineOf(`layers-misconfigured: ${words}`) }));
  const failures = requests
    .filter(({ failure }) => failure !== undefined)
    .slice(0, requestsMax)
    .map((request) => {
      const refusal = request.refusal === undefined ? '' : ` (last refusal: ${request.refusal})`;
      return { node: lineOf(request.client), problem: lineOf(`${request.name} failed: ${request.failure}${refusal}`) };
    });
  return tableOf(['node', 'problem'], [...settings, ...failures]);
}

/** A row with a `request` is a point of its curve, and any other row an incident. */
function tokensTable({ requests, incidents }: InferenceHistory): Table {
  const shown = requests.slice(0, requestsMax);
  const points = shown.flatMap(({ name, begun, tokens }) =>
    [begun, ...tokens]
      .map(({ at }, count) => ({ time_s: secondsOf(at), request: name, tokens: count }))
      .filter((_, count) => count <= 1 || (tokens.length - count) % Math.ceil(tokens.length / pointsMax) === 0),
  );
  const fromUs = shown[0]?.begun.at ?? Infinity;
  const toUs = Math.max(...shown.map(({ end, states }) => (end === null ? Infinity : states.at(-1)!.at)));
  const marks = incidents
    .filter(({ at, what, tone }) => fromUs <= at && at <= toUs && (tone === 'bad' || what === 'replaced'))
    .slice(0, incidentsMax)
    .map(({ at, what, server, words }) => ({
      time_s: secondsOf(at),
      incident: what,
      details: lineOf(`${server || what}: ${words}`),
    }));
  return tableOf(['time_s', 'request', 'tokens', 'incident', 'details'], [...points, ...marks]);
}

const holdingsOf = (stints: readonly Stint[]): Stint[] => stints.filter(({ what }) => what === 'holds');

function holdingsTable({ servers }: InferenceHistory, endUs: Micros): Table {
  const rows = servers.slice(0, serversMax).flatMap(({ name, stints }) =>
    holdingsOf(stints)
      .slice(0, pointsMax)
      .map((stint) => ({
        server: printable(name),
        begin_s: secondsOf(stint.at),
        end_s: secondsOf(stint.untilUs ?? endUs),
        first: stint.from,
        last: stint.to - 1,
      })),
  );
  return tableOf(['server', 'begin_s', 'end_s', 'first', 'last'], rows);
}

function serversTable({ servers, layers, readings }: InferenceHistory): Table {
  const width = Math.min(layers, drawnLayersMax);
  const rows = servers.slice(0, serversMax).map(({ name, stints, states, fetchedBytes }) => {
    const held = holdingsOf(stints).at(-1) ?? null;
    const covers = (layer: number): boolean => held !== null && held.from <= layer && layer < held.to;
    const map = Array.from({ length: width }, (_, place) => (covers((place * layers) / width) ? '█' : '░')).join('');
    const battery_percent = readings.get(name)?.at(-1)?.batteryPercent ?? null;
    const state = states.at(-1)?.text ?? '';
    return { server: printable(name), map, held: spanWords(held), state, fetched_bytes: fetchedBytes, battery_percent };
  });
  const battery = rows.some(({ battery_percent }) => battery_percent !== null) ? ['battery_percent'] : [];
  return tableOf(['server', 'map', 'held', 'state', 'fetched_bytes', ...battery], rows);
}

function read(): ReportReader {
  const history = new InferenceHistory();
  const receipts = new ReceiptsByServer();
  let endUs = 0;
  return {
    observation(seen) {
      history.observe({ ...seen, sequence: 0 });
      receipts.observe(seen);
      endUs = seen.at;
    },
    tables() {
      const requests = history.requests.slice(0, requestsMax);
      const paces = ['request', 'end', 'tokens', 'first_token_s', 'longest_pause_s', 'tokens_per_s', 'replaced'];
      return {
        texts: tableOf(['request', 'text'], requests.map(textRow)),
        requests: tableOf(paces, requests.map(paceRow)),
        servers: serversTable(history),
        'tokens-by-time': tokensTable(history),
        'layers-by-time': holdingsTable(history, endUs),
        problems: problemsTable(history),
        receipts: receipts.table(),
      };
    },
    spans: () => [],
  };
}

export const inferenceReport: ReportDefinition = {
  facts: { section: 'inference', keys: ['model', 'precision'] },
  charts: [
    {
      name: 'tokens-by-time',
      title: 'Tokens by time',
      data: 'tokens',
      measure: ['firstTokenSeconds', 'longestPauseSeconds', 'tokensPerSecond'],
      caption:
        'Released tokens by request. Dashed: a server stopped or was convicted, or a request failed. Dotted: a replacement.',
    },
    {
      name: 'layers-by-time',
      title: 'Layers by time',
      data: 'holdings',
      caption: 'The first and last layer that each server held.',
    },
  ],
  read,
  listings: [
    {
      title: 'Generated text',
      data: 'texts',
      isInSummary: true,
      lead: `The first ${requestsMax} requests; prompts are in brackets.`,
    },
    {
      title: 'Requests',
      data: 'requests',
      isInSummary: true,
      lead: 'A token counts from the moment at which its client releases it.',
    },
    {
      title: 'Problems',
      data: 'problems',
      isInSummary: true,
      lead: `The first ${misconfiguredMax} misconfigured servers, and the first ${requestsMax} requests that failed.`,
    },
    {
      title: 'Layers by server',
      data: 'servers',
      isInSummary: true,
      lead: `The last span of each of the first ${serversMax} servers. Layer 0 is the embedding, and the last one is the head.`,
    },
    receiptsListing,
  ],
};
