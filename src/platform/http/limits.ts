/**
 * The limits of an HTTP server, and the text in which an operator sets them: `published, perAddress=20/s, greylist=1m`.
 *
 * A peer's API differs from the standard: it allows the token and each address 200 requests a second with bursts of
 * 400, has no `wait`, gives a request 30 seconds, and treats tokenless callers as guests. A tunnel's status gives a
 * request 5 seconds.
 */
import { publishedLimits, type GateLimits } from '../../kernel/network/admission.ts';
import type { TokenRate } from '../../kernel/network/token-bucket.ts';
import { dimensions, readPercentage, readQuantity } from '../../kernel/text/units.ts';

export interface HttpLimits extends GateLimits {
  /** Whether guests who exceed their rate commit an offence. All guests behind one address would share the greylist. */
  readonly listsGuests: boolean;
  readonly connections: number;
  /** Whether a new connection past the limit takes the place of another, and guests' later requests take turns. */
  readonly favoursNewcomers: boolean;
  readonly headerBytes: number;
  /** The largest body of a request. This setting can only lower a server's own limit. */
  readonly bodyBytes: number;
  /** The time for receiving a whole request. */
  readonly receiveMs: number;
  /** The shares of the processor and the memory at which pressure begins. */
  readonly processor: number;
  readonly memory: number;
}

/**
 * Even under pressure, one request of each connection gets its turn within `waitMs`. So guests are slowed, and not
 * refused.
 */
export const standardLimits: HttpLimits = {
  ...publishedLimits,
  processor: 0.9,
  memory: 0.9,
  perAddress: { perSecond: 1_000, burst: 2_000 },
  perIdentity: null,
  underPressure: { perSecond: 200, burst: 400 },
  waitMs: 2_000,
  jobs: null,
  listsGuests: false,
  connections: 128,
  favoursNewcomers: true,
  headerBytes: 16_384,
  bodyBytes: 1_048_576,
  receiveMs: 10_000,
};

/** What an operator changes. */
export type HttpSettings = Partial<HttpLimits>;

const presets: ReadonlyMap<string, HttpSettings> = new Map<string, HttpSettings>([
  ['standard', {}],
  ['published', { ...publishedLimits, listsGuests: true, headerBytes: 8_192, bodyBytes: 10 * 1_048_576 }],
  ['off', { perAddress: null, perIdentity: null, offences: null, underPressure: null, favoursNewcomers: false }],
]);

/** How a value is written. `read` returns undefined for any other text. */
interface Form<Value> {
  readonly words: string;
  readonly read: (text: string) => Value | undefined;
}

const within = (value: number | undefined, min: number, max: number): number | undefined =>
  value !== undefined && value >= min && value <= max ? value : undefined;

const count: Form<number> = {
  words: 'a number from 1 to 9999',
  read: (text) => (/^[1-9]\d{0,3}$/u.test(text) ? Number(text) : undefined),
};
const share: Form<number> = {
  words: 'a percentage from 20% to 100%',
  read: (text) => within(readPercentage(text), 0.2, 1),
};
const size: Form<number> = {
  words: 'a size from 1 KiB to 1 GiB',
  read: (text) => within(readQuantity(text, dimensions.size), 1_024, 1_073_741_824),
};
const durationFrom = (minMs: number): Form<number> => ({
  words: `a duration from ${minMs}ms to 24h`,
  read: (text) => within(Math.floor((readQuantity(text, dimensions.duration) ?? -1) / 1_000), minMs, 86_400_000),
});
const rate: Form<TokenRate> = {
  words: 'a rate such as 5/s or 5/s burst 10',
  read: (text) => {
    const [, number, burst] = /^(\d{1,6}(?:\.\d{1,3})?)\/s(?: +burst +([1-9]\d{0,5}))?$/u.exec(text) ?? [];
    const perSecond = Number(number);
    return perSecond > 0
      ? { perSecond, burst: burst === undefined ? Math.ceil(2 * perSecond) : Number(burst) }
      : undefined;
  },
};
const orOff = <Value>({ words, read }: Form<Value>): Form<Value | null> => ({
  words: `${words}, or off`,
  read: (text) => (text === 'off' ? null : read(text)),
});

const setting = <Key extends keyof HttpLimits>(key: Key, form: Form<HttpLimits[Key]>) => ({ key, ...form });

const settings = new Map(
  Object.entries({
    perAddress: setting('perAddress', orOff(rate)),
    perIdentity: setting('perIdentity', orOff(rate)),
    wait: setting('waitMs', durationFrom(0)),
    jobs: setting('jobs', orOff(count)),
    offences: setting('offences', orOff(rate)),
    greylist: setting('greylistMs', durationFrom(1)),
    ban: setting('banMs', durationFrom(1)),
    underPressure: setting('underPressure', orOff(rate)),
    processor: setting('processor', share),
    memory: setting('memory', share),
    connections: setting('connections', count),
    header: setting('headerBytes', size),
    body: setting('bodyBytes', size),
    receive: setting('receiveMs', durationFrom(100)),
  }),
);

/** The settings, or what is wrong with the text. */
export function readHttpSettings(text: string): HttpSettings | string {
  const parts = text.split(',').map((part) => part.trim());
  const preset = presets.get(parts[0]!);
  const read = { ...preset };
  for (const part of parts.slice(preset === undefined ? 0 : 1)) {
    const [, name = '', written = ''] = /^(\w+) *= *(.*)$/u.exec(part) ?? [];
    const known = settings.get(name);
    if (known === undefined) {
      const [first, names] = [presets, settings].map((table) => [...table.keys()].join(', '));
      return `${JSON.stringify(part)} is not understood: begin with one of ${first}, or write NAME=VALUE with one of ${names}`;
    }
    const value = known.read(written);
    if (value === undefined) return `${name} must be ${known.words}`;
    Object.assign(read, { [known.key]: value });
  }
  return read;
}
