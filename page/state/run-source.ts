/** A source of runs: the server, or the page's simulator. Both implement src/explorer/api.ts. */
import type {
  Chart,
  Difference,
  EventDetail,
  FaultBand,
  Found,
  NextEvent,
  ProgramLog,
  RunMeasures,
  RunSummary,
  ScenarioText,
} from '../../src/explorer/api.ts';
import { decodeDensity, decodeEvents, type Density, type EventColumns } from '../../src/explorer/event-columns.ts';
import type { ShownPage } from '../../src/explorer/view-api.ts';

/** Sends a request, given as a path below `/api`, to a source of runs. */
export interface ApiTransport {
  json<Answer>(path: string, signal?: AbortSignal): Promise<Answer>;
  bytes(path: string): Promise<ArrayBuffer>;
}

/** The start and direction of a search for the next event, optionally on one node. */
interface NextWanted {
  readonly from: number;
  readonly direction: 'forward' | 'back';
  readonly node?: string;
}

/** Which events: by time, or from a sequence number on. */
interface EventRange {
  readonly fromUs?: number;
  readonly toUs?: number;
  readonly from?: number;
  readonly limit: number;
}

type Parameters = Readonly<Record<string, string | number | undefined>>;

export class RunSource {
  readonly #transport: ApiTransport;

  constructor(transport: ApiTransport) {
    this.#transport = transport;
  }

  run = (run: string): Promise<RunSummary> => this.#transport.json(runPath(run));
  event = (run: string, event: number, signal: AbortSignal): Promise<EventDetail> =>
    this.#transport.json(`${runPath(run)}/events/${event}`, signal);
  next = (run: string, wanted: NextWanted): Promise<NextEvent> =>
    this.#transport.json(`${runPath(run)}/next${query({ ...wanted, to: 'event' })}`);
  chart = (run: string, role: string): Promise<Chart> =>
    this.#transport.json(`${runPath(run)}/charts/${encodeURIComponent(role)}`);
  difference = (run: string, other: string): Promise<Difference> =>
    this.#transport.json(`${runPath(run)}/difference${query({ with: other })}`);
  log = (run: string, wanted: Parameters): Promise<ProgramLog> =>
    this.#transport.json(`${runPath(run)}/log${query(wanted)}`);
  faults = (run: string): Promise<FaultBand[]> => this.#transport.json(`${runPath(run)}/faults`);
  measures = (run: string): Promise<RunMeasures> => this.#transport.json(`${runPath(run)}/measures`);
  scenario = (run: string): Promise<ScenarioText> => this.#transport.json(`${runPath(run)}/scenario`);
  view = (run: string, system: string, wanted: Parameters, signal: AbortSignal): Promise<ShownPage> =>
    this.#transport.json(`${runPath(run)}/views/${encodeURIComponent(system)}${query(wanted)}`, signal);

  search = (
    run: string,
    wanted: { readonly text: string; readonly after?: number; readonly limit: number },
  ): Promise<Found> => this.#transport.json(`${runPath(run)}/search${query(wanted)}`);

  async events(run: string, range: EventRange): Promise<EventColumns> {
    return decodeEvents(await this.#transport.bytes(`${runPath(run)}/events${query({ ...range })}`));
  }

  async density(
    run: string,
    range: { readonly fromUs: number; readonly toUs: number; readonly buckets: number },
  ): Promise<Density> {
    return decodeDensity(await this.#transport.bytes(`${runPath(run)}/density${query(range)}`));
  }
}

export const runPath = (run: string): string => `runs/${encodeURIComponent(run)}`;

function query(parameters: Parameters): string {
  const given = Object.entries(parameters)
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => [name, String(value)]);
  return given.length === 0 ? '' : `?${new URLSearchParams(given).toString()}`;
}
