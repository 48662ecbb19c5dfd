/**
 * What the observations of a run say about its requests and servers. A field of the wrong type reads as 0 or as empty
 * text.
 */
import type { ViewChange, ViewObservation, ViewTone } from '../../../authoring/actors/system-view.ts';
import { readIntegerField, readTextField } from '../../../authoring/actors/view-fields.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { inIdOrder, type NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { Span } from '../../../protocols/inference/placement/spans.ts';
import { spanWords } from '../../../protocols/inference/placement/words.ts';

export type Moment = Pick<ViewObservation, 'at' | 'sequence'>;

/** A time in which a server held, computed or checked a span. */
export type Stint = Span & {
  readonly what: 'holds' | 'computes' | 'checks';
  readonly at: Micros;
  untilUs: Micros | null;
};

export interface SeenRequest {
  readonly name: string;
  readonly client: NodeId;
  readonly begun: Moment;
  /** Null for a request of a node's owner, whose words are in no observation. */
  readonly prompt: string | null;
  readonly promptTokens: number;
  /**
   * The text of a token is observed a little later than its release. A `note` says what happened since the token
   * before.
   */
  readonly tokens: (Moment & { text?: string; readonly note?: string })[];
  readonly states: ViewChange[];
  end: string | null;
  /** Why it failed, and the last reason for which a server refused it. */
  failure?: string;
  refusal?: string;
  replacements: number;
  notes: string[];
  duties: { readonly server: NodeId; readonly stint: Stint }[];
}

export interface SeenServer {
  readonly name: NodeId;
  readonly stints: Stint[];
  /** The server's stints that have not ended, with the number of requests that use each. */
  readonly open: Map<Stint, number>;
  readonly states: ViewChange[];
  isConvicted: boolean;
  fetchedBytes: number;
}

export type Incident = Moment & {
  readonly what: string;
  readonly tone: ViewTone;
  readonly server: string;
  readonly words: string;
};
export type Reading = {
  readonly at: Micros;
  readonly batteryPercent?: number;
  readonly celsius?: number;
  readonly isThrottled: boolean;
};

const layersMax = 1_024;
const notesMax = 6;

const dismissals: ReadonlyMap<string, string> = new Map(
  Object.entries({
    linkDown: 'its link went down',
    slow: 'it was too slow',
    unsigned: 'it did not sign for its work',
    convicted: 'it was convicted',
    dissent: 'it disagreed with the others',
    leaving: 'its device asked to leave',
    notHeld: 'it did not hold them',
    full: 'it was full',
  }),
);

const endings: ReadonlyMap<string, string> = new Map(
  Object.entries({ end: 'complete', length: 'complete', cancelled: 'cancelled' }),
);

/** The observations of placement whose `words` tell a person what is wrong. */
const troubles: ReadonlyMap<string, string> = new Map(
  Object.entries({
    'layers-doubted': 'doubted',
    'layers-lack-memory': 'too little memory',
    'layers-misconfigured': 'misconfigured',
    'layers-not-loaded': 'not loaded',
  }),
);

function spanIn(data: ValueMap): Span {
  const within = (field: string): number => Math.max(0, Math.min(layersMax, readIntegerField(data, field)));
  return { from: within('from'), to: within('to') };
}

export class InferenceHistory {
  /** The number of the model's layers, as far as it is known. */
  layers = 0;
  readonly requests: SeenRequest[] = [];
  readonly incidents: Incident[] = [];
  readonly readings = new Map<NodeId, Reading[]>();
  readonly #servers = new Map<NodeId, SeenServer>();
  /** The latest request of each client and id. */
  readonly #named = new Map<string, SeenRequest>();
  readonly #troubles = new Set<string>();

  get servers(): SeenServer[] {
    return inIdOrder(this.#servers.keys()).map((name) => this.#servers.get(name)!);
  }

  observe(seen: ViewObservation): void {
    const { kind, node, data } = seen;
    if (kind === 'inference-begun') this.#begin(seen);
    else if (kind.startsWith('inference-')) {
      const request = this.#named.get(`${node} ${readTextField(data, 'request')}`);
      if (request !== undefined) this.#ofRequest(request, seen);
    } else if (kind.startsWith('world-')) this.#ofWorld(seen);
    else this.#ofPlacement(seen);
  }

  #server(name: NodeId): SeenServer {
    const known = this.#servers.get(name) ?? {
      name,
      stints: [],
      open: new Map(),
      states: [],
      isConvicted: false,
      fetchedBytes: 0,
    };
    this.#servers.set(name, known);
    return known;
  }

  #note({ at, sequence }: Moment, what: string, tone: ViewTone, server: string, words: string): void {
    this.incidents.push({ at, sequence, what, tone, server, words });
  }

  #begin({ at, sequence, node, data }: ViewObservation): void {
    const request: SeenRequest = {
      name: `request ${this.requests.length + 1}`,
      client: node,
      begun: { at, sequence },
      prompt: typeof data['prompt'] === 'string' ? data['prompt'] : null,
      promptTokens: readIntegerField(data, 'promptTokens'),
      tokens: [],
      states: [{ at, text: 'waiting', tone: 'quiet' }],
      end: null,
      replacements: 0,
      notes: [],
      duties: [],
    };
    this.requests.push(request);
    this.#named.set(`${node} ${readTextField(data, 'request')}`, request);
  }

  #ofRequest(request: SeenRequest, seen: ViewObservation): void {
    const { at, sequence, kind, data } = seen;
    const server = readTextField(data, 'server');
    const span = spanIn(data);
    const reason = readTextField(data, 'reason');
    const overlaps = ({ from, to }: Span): boolean => from < span.to && span.from < to;
    const alert = (what: string, words: string): void =>
      this.#note(seen, what, 'alert', '', `${request.name}: ${words}`);
    const interrupt = (what: string, tone: ViewTone, who: string, words: string): void => {
      this.#note(seen, what, tone, who, `${request.name}: ${words}`);
      if (request.notes.length < notesMax) request.notes.push(`${who} ${what}`.trim());
      setState(request.states, { at, text: `${who} ${what}`.trim(), tone });
    };
    if (kind === 'inference-token') {
      request.tokens.push({
        at,
        sequence,
        ...(request.notes.length === 0 ? {} : { note: request.notes.splice(0).join('; ') }),
      });
      setState(request.states, { at, text: 'streaming' });
    } else if (kind === 'inference-text') {
      const texts = Array.isArray(data['texts']) ? data['texts'] : [];
      for (const [offset, text] of texts.entries()) {
        const token = request.tokens[readIntegerField(data, 'index') + offset];
        if (token !== undefined && typeof text === 'string') token.text = text;
      }
    } else if (kind === 'inference-assigned') {
      const what = data['duty'] === 'checker' ? 'checks' : 'computes';
      // A checker that becomes the worker checks no more.
      this.#relieve(
        request,
        at,
        (duty) => (duty.stint.what === what || duty.server === server) && overlaps(duty.stint),
      );
      request.duties.push({ server, stint: this.#open(this.#server(server), what, span, at) });
    } else if (kind === 'inference-replaced') {
      request.replacements += 1;
      if (!dismissals.has(reason)) request.refusal = reason;
      this.#relieve(request, at, (duty) => duty.server === server && overlaps(duty.stint));
      interrupt(
        'replaced',
        'alert',
        server,
        `it lost ${spanWords(span)}, because ${dismissals.get(reason) ?? `it refused: ${reason}`}`,
      );
    } else if (kind === 'inference-split') {
      this.#relieve(request, at, ({ stint }) => overlaps(stint));
    } else if (kind === 'inference-deferred') {
      this.#relieve(request, at, () => true);
      alert('deferred', `it went back into the queue, because the servers lack room`);
      setState(request.states, { at, text: 'waiting', tone: 'quiet' });
    } else if (kind === 'inference-disputed') {
      const position = readIntegerField(data, 'position');
      alert('disputed', `results of ${spanWords(span)} differ at position ${position}`);
    } else if (kind === 'inference-convicted') {
      this.#server(server).isConvicted = true;
      setState(this.#server(server).states, { at, text: 'convicted', tone: 'bad' });
      interrupt('convicted', 'bad', server, `its result for ${spanWords(span)} was ${reason}`);
    } else if (kind === 'inference-rolled-back') {
      alert('rolled back', `tokens dropped before their release: ${readIntegerField(data, 'tokens')}`);
    } else if (kind === 'inference-ended') {
      const end = endings.get(readTextField(data, 'end')) ?? 'failed';
      if (end === 'failed') {
        request.failure = readTextField(data, 'words');
        this.#note(seen, 'failed', 'bad', '', `${request.name}: ${request.failure}`);
      }
      this.#end(request, end, at);
    }
  }

  #end(request: SeenRequest, end: string, at: Micros): void {
    request.end = end;
    setState(request.states, {
      at,
      text: end,
      tone: end === 'complete' ? 'good' : end === 'cancelled' ? 'quiet' : 'bad',
    });
    this.#relieve(request, at, () => true);
  }

  #open(server: SeenServer, what: Stint['what'], { from, to }: Span, at: Micros): Stint {
    const known = [...server.open.keys()].find((one) => one.what === what && one.from === from && one.to === to);
    const stint = known ?? { what, from, to, at, untilUs: null };
    if (known === undefined && from < to) server.stints.push(stint);
    server.open.set(stint, (server.open.get(stint) ?? 0) + 1);
    this.layers = Math.max(this.layers, to);
    return stint;
  }

  #relieve(request: SeenRequest, at: Micros, isEnded: (duty: SeenRequest['duties'][number]) => boolean): void {
    for (const { server, stint } of request.duties.filter(isEnded)) {
      const { open } = this.#server(server);
      if (open.get(stint) === 1) close(open, at, (one) => one === stint);
      else if (open.has(stint)) open.set(stint, open.get(stint)! - 1);
    }
    request.duties = request.duties.filter((duty) => !isEnded(duty));
  }

  #ofPlacement(seen: ViewObservation): void {
    const { at, node, kind, data } = seen;
    if (kind === 'layers-served') {
      const server = this.#server(node);
      const span = spanIn(data);
      this.layers = Math.max(this.layers, Math.min(layersMax, readIntegerField(data, 'layers')));
      close(server.open, at, ({ what }) => what === 'holds');
      if (span.from < span.to) this.#open(server, 'holds', span, at);
      if (!server.isConvicted) {
        setState(server.states, span.from < span.to ? { at, text: 'serving' } : { at, text: 'idle', tone: 'quiet' });
      }
    } else if (kind === 'weights-fetched') {
      const server = this.#server(node);
      server.fetchedBytes += readIntegerField(data, 'bytes');
      if (server.open.size === 0 && !server.isConvicted) {
        setState(server.states, { at, text: 'fetching', tone: 'quiet' });
      }
    } else if (troubles.has(kind)) {
      // Every server says the same of one trouble.
      const words = readTextField(data, 'words');
      if (!this.#troubles.has(words)) {
        this.#note(seen, troubles.get(kind)!, 'alert', readTextField(data, 'server'), words);
      }
      this.#troubles.add(words);
    }
  }

  #ofWorld(seen: ViewObservation): void {
    const { at, node, kind, data } = seen;
    if (kind === 'world-device-read') {
      const known = (field: string): object => (Number.isFinite(data[field]) ? { [field]: data[field] } : {});
      if (!this.readings.has(node)) this.readings.set(node, []);
      this.readings
        .get(node)!
        .push({ at, ...known('batteryPercent'), ...known('celsius'), isThrottled: data['isThrottled'] === true });
    } else if (kind === 'world-killed' && node.startsWith('inference-client-')) {
      for (const request of this.requests) {
        if (request.client === node && request.end === null) this.#end(request, 'client stopped', at);
      }
    } else if (node.startsWith('layer-server-')) this.#ofLife(this.#server(node), seen);
  }

  #ofLife(server: SeenServer, seen: ViewObservation): void {
    const { at, kind } = seen;
    if (kind === 'world-restored') {
      setState(
        server.states,
        server.isConvicted ? { at, text: 'convicted', tone: 'bad' } : { at, text: 'idle', tone: 'quiet' },
      );
    } else if (
      kind === 'world-battery-emptied' ||
      (kind === 'world-killed' && server.states.at(-1)?.text !== 'battery empty')
    ) {
      const text = kind === 'world-killed' ? 'down' : 'battery empty';
      close(server.open, at, () => true);
      setState(server.states, { at, text, tone: 'bad' });
      this.#note(seen, text, 'bad', server.name, 'the server stopped');
    }
  }
}

function close(open: SeenServer['open'], at: Micros, isEnded: (stint: Stint) => boolean): void {
  for (const stint of [...open.keys()].filter(isEnded)) {
    stint.untilUs = at;
    open.delete(stint);
  }
}

function setState(states: ViewChange[], state: ViewChange): void {
  if (states.at(-1)?.text !== state.text) states.push(state);
}

export const secondsOf = (us: Micros): number => Math.round(us / 1_000) / 1_000;

/** The figures of a request, as its client measures them; null without the tokens for one. */
export function paceOf({
  begun,
  tokens,
}: SeenRequest): Record<'firstSeconds' | 'pauseSeconds' | 'tokensPerSecond', number | null> {
  const first = tokens[0];
  const last = tokens.at(-1);
  if (first === undefined || last === undefined) {
    return { firstSeconds: null, pauseSeconds: null, tokensPerSecond: null };
  }
  const pauseUs = tokens.reduce((most, { at }, index) => Math.max(most, at - (tokens[index - 1] ?? first).at), 0);
  const tokensPerSecond = Math.round((tokens.length * 10_000_000) / Math.max(1, last.at - begun.at)) / 10;
  return { firstSeconds: secondsOf(first.at - begun.at), pauseSeconds: secondsOf(pauseUs), tokensPerSecond };
}
