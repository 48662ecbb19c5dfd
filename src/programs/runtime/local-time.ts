/** `Date` with the machine's clock and the process's time zone. Local time is computed with the methods for UTC. */
import { types } from 'node:util';
import type { Realm } from './realm.ts';
import type { TimeZone } from './time-zone.ts';

type Method = (this: Date, ...given: number[]) => unknown;

const { getTime, setTime, toUTCString } = Date.prototype;
const fields = ['FullYear', 'Month', 'Date', 'Hours', 'Minutes', 'Seconds', 'Milliseconds'];
const inUtc = (name: string): Method => Reflect.get(Date.prototype, name) as Method;

const isoDate = /^(?:[+-]\d\d)?\d{4}(?:-\d\d){0,2}$/u;
const isoTime = /^(?:[+-]\d\d)?\d{4}(?:-\d\d){0,2}T[\d:.]+$/iu;
/** V8 ignores words before the first number. After a time, a sign begins an offset, unless it joins parts of a day. */
const zoneWord = /^\D*\d[^]*(?<![a-z])(?:Z|UTC?|GMT|[ECMP][SD]T)(?![a-z])/iu;
const zoneOffset = /^[^:]*:[^]*(?:\+|(?<![\da-z])-|[AP]M-)|:[\d.]+-/iu;

/** Comments are in parentheses, which may nest or stay open. */
function withoutComments(text: string): string {
  let depth = 0;
  return text.replaceAll(/[()]|[^()]+/gu, (part) => {
    if (part === '(') depth += 1;
    else if (depth === 0) return part;
    else if (part === ')') depth -= 1;
    return ' ';
  });
}

/** `parse` is V8's, which would take a text without a zone for the local time of the real machine. */
function parseInZone(text: string, zone: TimeZone, parse: (text: string) => number): number {
  const bare = withoutComments(text);
  const timeMs = parse(text);
  // V8 reads what only resembles an ISO date, such as 0001-13-01, by its rules for other texts.
  const isIsoDate = isoDate.test(text) && !Number.isNaN(parse(`${text}T00:00Z`));
  if (Number.isNaN(timeMs) || isIsoDate || zoneWord.test(bare) || zoneOffset.test(bare)) return timeMs;
  return zone.timeOfLocal(parse(isoTime.test(text) ? `${text}Z` : `${bare} UTC`));
}

const twoDigits = (number: number): string => String(Math.floor(number)).padStart(2, '0');

/** The day and the time, as `toString` writes them. */
function wordsOf(timeMs: number, zone: TimeZone): string[] {
  if (Number.isNaN(timeMs)) return ['Invalid Date'];
  const offsetMs = zone.offsetMsAt(timeMs);
  const [weekday, day, month, year, time] = toUTCString.call(new Date(timeMs + offsetMs)).split(/,? /u);
  const minutes = Math.abs(offsetMs) / 60_000;
  const offset = `${offsetMs < 0 ? '-' : '+'}${twoDigits(minutes / 60)}${twoDigits(minutes % 60)}`;
  return [`${weekday} ${month} ${day} ${year}`, `${time} GMT${offset} (${zone.titleAt(timeMs)})`];
}

function localMethods(zone: TimeZone): Record<string, Method> {
  const local = (date: Date): Date => new Date(getTime.call(date) + zone.offsetMsAt(getTime.call(date)));
  const getter = (field: string): Method =>
    function () {
      return inUtc(`getUTC${field}`).call(local(this));
    };
  const setter = (field: string): Method =>
    function (...given) {
      return setTime.call(this, zone.timeOfLocal(inUtc(`setUTC${field}`).apply(local(this), given) as number));
    };
  const writer = (choose: (words: string[]) => string): Method =>
    function () {
      return choose(wordsOf(getTime.call(this), zone));
    };
  const methods: Record<string, Method> = {
    getDay: getter('Day'),
    getYear() {
      return local(this).getUTCFullYear() - 1_900;
    },
    setYear(year) {
      return setter('FullYear').call(this, year >= 0 && year < 100 ? year + 1_900 : year);
    },
    getTimezoneOffset() {
      return Math.trunc((getTime.call(this) - local(this).getTime()) / 60_000);
    },
    toString: writer((words) => words.join(' ')),
    toDateString: writer((words) => words[0]!),
    toTimeString: writer((words) => words.at(-1)!),
  };
  for (const field of fields) {
    Object.assign(methods, { [`get${field}`]: getter(field), [`set${field}`]: setter(field) });
  }
  return methods;
}

/** What `new Date(value)` makes of an object that is no date. */
function primitiveOf(value: unknown): unknown {
  if (typeof value !== 'object' || value === null || types.isDate(value)) return value;
  const convert = Reflect.get(value, Symbol.toPrimitive) as ((hint: string) => unknown) | undefined;
  const primitive = convert === undefined ? value.valueOf() : convert.call(value, 'default');
  return typeof primitive === 'object' ? String(value) : primitive;
}

export function hideLocalTime(realm: Realm, zone: TimeZone, nowMs: () => number): void {
  const RealDate = realm.global.Date;
  // That of Orrery's realm trips a wire during a step.
  const { parse } = RealDate;
  for (const [name, method] of Object.entries(localMethods(zone))) {
    Reflect.set(RealDate.prototype, name, realm.lend(method, name));
  }
  RealDate.now = realm.own(nowMs, 'now');
  RealDate.parse = realm.lend((text: string) => parseInZone(String(text), zone, parse), 'parse');
  const timeOf = (given: unknown[]): unknown => {
    if (given.length === 0) return nowMs();
    if (given.length > 1) return zone.timeOfLocal(RealDate.UTC(...(given as [number, number])));
    const value = primitiveOf(given[0]);
    return typeof value === 'string' ? parseInZone(value, zone, parse) : value;
  };
  realm.global.Date = RealDate.prototype.constructor = new Proxy(RealDate, {
    construct: (target, given, kind) => Reflect.construct(target, [timeOf(given)], kind) as Date,
    apply: () => wordsOf(nowMs(), zone).join(' '),
  });
}
