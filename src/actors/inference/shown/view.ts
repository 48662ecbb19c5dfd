/** The tab of inference in the explorer. */
import type {
  ViewChange,
  ViewDefinition,
  ViewMap,
  ViewPage,
  ViewText,
  ViewTone,
} from '../../../authoring/actors/system-view.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { counted } from '../../../kernel/text/plain-words.ts';
import { InferenceHistory, paceOf, type Reading, type SeenRequest, type Stint } from './history.ts';

/** The page gets at most this many tokens, stints or readings. A longer list is cut at its end. */
const listMax = 8_192;
const lowPercent = 15;

/** In the order of drawing. */
const looks: readonly { readonly what: Stint['what']; readonly tone: ViewTone; readonly isSolid: boolean }[] = [
  { what: 'holds', tone: 'quiet', isSolid: false },
  { what: 'checks', tone: 'good', isSolid: false },
  { what: 'computes', tone: 'good', isSolid: true },
];

function textOf({ name, client, prompt, promptTokens, tokens, states }: SeenRequest): ViewText {
  return {
    title: `${name} of ${client}`,
    states: states.slice(0, listMax),
    given: prompt ?? `A private prompt of ${counted(promptTokens, 'token')}. Each mark is a token of the answer: `,
    pieces: tokens
      .slice(0, listMax)
      .map(({ text, ...token }) => ({ ...token, text: prompt === null ? '▪' : (text ?? '') })),
  };
}

const batteryOf = ({ at, batteryPercent: percent }: Reading): ViewChange[] =>
  percent === undefined
    ? []
    : [
        {
          at,
          text: `${percent} %`,
          share: Math.max(0, Math.min(1, percent / 100)),
          ...(percent <= lowPercent ? { tone: 'bad' } : {}),
        },
      ];

const temperatureOf = ({ at, celsius, isThrottled }: Reading): ViewChange[] =>
  celsius === undefined
    ? []
    : [isThrottled ? { at, text: `${celsius} °C, slowed`, tone: 'alert' } : { at, text: `${celsius} °C` }];

function mapOf({ layers, servers, readings }: InferenceHistory, byzantine: ReadonlySet<NodeId>): ViewMap {
  const gauges = Object.entries({ battery: batteryOf, temperature: temperatureOf })
    .map(([column, of]) => ({
      column,
      lists: servers.map(({ name }) => (readings.get(name) ?? []).slice(0, listMax).flatMap(of)),
    }))
    .filter(({ lists }) => lists.some((list) => list.length > 0));
  return {
    title: 'Layers by server',
    places: Array.from({ length: layers }, (_, layer) => String(layer)),
    columns: ['state', ...gauges.map(({ column }) => column)],
    rows: servers.map(({ name, stints, states }, index) => ({
      name: byzantine.has(name) ? `${name} (Byzantine)` : name,
      bars: looks.flatMap(({ what, ...look }) =>
        stints
          .filter((stint) => stint.what === what)
          .slice(0, listMax)
          .map(({ from, to, at, untilUs }) => ({ from, to, at, untilUs, text: what, ...look })),
      ),
      values: [states.slice(0, listMax), ...gauges.map(({ lists }) => lists[index]!)],
    })),
  };
}

function streamsPage(history: InferenceHistory, byzantine: ReadonlySet<NodeId>): ViewPage {
  return {
    title: 'Tokens as they come',
    facts: [],
    lead: 'A marked token is the first after a replacement or a conviction. Layer 0 is the embedding, and the last one is the head.',
    replay: { texts: { title: 'Requests', items: history.requests.map(textOf) }, map: mapOf(history, byzantine) },
    tables: [
      {
        title: 'Incidents',
        columns: ['time', 'what', 'server', 'details'],
        rows: history.incidents.map(({ at, sequence, what, tone, server, words }) => [
          { at, sequence },
          { text: what, tone },
          { text: server },
          words,
        ]),
      },
    ],
  };
}

function requestsPage({ requests }: InferenceHistory): ViewPage {
  const rows = requests.map((request) => {
    const { name, client, begun, states, promptTokens, tokens, replacements } = request;
    const { firstSeconds, pauseSeconds, tokensPerSecond } = paceOf(request);
    const { text, tone = 'quiet' } = states.at(-1)!;
    return [
      name,
      client,
      begun,
      { text, tone },
      promptTokens,
      tokens.length,
      firstSeconds ?? '',
      pauseSeconds ?? '',
      tokensPerSecond ?? '',
      replacements,
    ];
  });
  const columns = [
    'request',
    'client',
    'begun',
    'state',
    'prompt tokens',
    'tokens',
    'first token (s)',
    'longest pause (s)',
    'tokens/s',
    'replaced',
  ];
  return {
    title: 'Requests',
    lead: 'A token counts from the moment at which its client releases it.',
    facts: [
      ['requests', requests.length],
      ['complete', requests.filter(({ end }) => end === 'complete').length],
      ['tokens', requests.reduce((sum, { tokens }) => sum + tokens.length, 0)],
    ],
    tables: [{ title: 'All requests', columns, rows }],
  };
}

const menu = [
  { page: 'streams', title: 'Streams', make: streamsPage },
  { page: 'requests', title: 'Requests', make: requestsPage },
];

export const inferenceView: ViewDefinition = {
  title: 'Inference',
  menu: menu.map(({ page, title }) => ({ page, title })),
  read(byzantine) {
    const history = new InferenceHistory();
    return {
      observation: (seen) => history.observe(seen),
      page: (path) => menu.find(({ page }) => page === path)?.make(history, byzantine),
    };
  },
};
