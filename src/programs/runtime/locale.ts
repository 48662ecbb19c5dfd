/** `Intl`, `Temporal` and the `toLocale…` methods with the locale en-US, the process's zone and the machine's clock. */
import type { Realm } from './realm.ts';
import type { TimeZone } from './time-zone.ts';

type Method = (this: unknown, ...given: unknown[]) => unknown;
type Owner = Record<string, Method & { readonly prototype: Owner }>;
/** Completes the arguments of a call. */
type Complete = (given: readonly unknown[]) => unknown[];

export const defaultLocale = 'en-US';

/** ICU takes the machine's locale when it knows none of those that it is given. */
function withDefault(locales: unknown): unknown {
  if (locales === undefined) return defaultLocale;
  const isKnown = typeof locales === 'string' && /^en(?:-|$)/u.test(locales);
  return isKnown ? locales : [locales, defaultLocale].flat();
}

const withLocale: Complete = ([locales, ...rest]) => [withDefault(locales), ...rest];

function withZone(zone: TimeZone): Complete {
  return ([locales, options = {}]) => {
    const hasZone = options === null || (options as Intl.DateTimeFormatOptions).timeZone !== undefined;
    const zoned: unknown = hasZone ? options : Object.create(Object(options), { timeZone: { value: zone.name } });
    return [withDefault(locales), zoned];
  };
}

function completeMethod(realm: Realm, owner: object, name: string, complete: Complete): void {
  const real = (owner as Owner)[name]!;
  const method: Method = function (...given) {
    return real.apply(this, complete(given));
  };
  Reflect.set(owner, name, realm.own(method, name));
}

function completeIntl(realm: Realm, zone: TimeZone, nowMs: () => number): void {
  const intl: object = realm.global.Intl;
  const { prototype } = realm.global.Intl.DateTimeFormat;
  for (const name of Object.getOwnPropertyNames(intl)) {
    const Real = (intl as Owner)[name]!;
    if (!('supportedLocalesOf' in Real)) continue;
    const complete = name === 'DateTimeFormat' ? withZone(zone) : withLocale;
    const Completed = new Proxy(Real, {
      construct: (target, given, kind) => Reflect.construct(target, complete(given), kind) as object,
      apply: (target, self, given) => Reflect.apply(target, self, complete(given)),
    });
    Reflect.set(intl, name, Completed);
    Reflect.set(Real.prototype, 'constructor', Completed);
  }
  completeMethod(realm, prototype, 'formatToParts', ([date = nowMs()]) => [date]);
  const boundFormat = Object.getOwnPropertyDescriptor(prototype, 'format')!.get!;
  const get = function (this: object): unknown {
    const format = boundFormat.call(this) as Method;
    return realm.own((date: unknown = nowMs()) => format(date), '');
  };
  Object.defineProperty(prototype, 'format', { get: realm.own(get) });
}

function completeTemporal(realm: Realm, zone: TimeZone, nowMs: () => number): void {
  const temporal = Reflect.get(realm.global, 'Temporal') as Owner | undefined;
  if (temporal === undefined) return;
  for (const name of Object.getOwnPropertyNames(temporal)) {
    const complete = name === 'Instant' ? withZone(zone) : withLocale;
    if (name !== 'Now') completeMethod(realm, temporal[name]!.prototype, 'toLocaleString', complete);
  }
  const instant = (): Owner => Reflect.construct(temporal['Instant']!, [BigInt(nowMs()) * 1_000_000n]) as Owner;
  const zoned = (name: unknown = zone.name): Owner => instant()['toZonedDateTimeISO']!(name) as Owner;
  const now = {
    instant,
    timeZoneId: () => zone.name,
    zonedDateTimeISO: zoned,
    plainDateTimeISO: (name: unknown) => zoned(name)['toPlainDateTime']!(),
    plainDateISO: (name: unknown) => zoned(name)['toPlainDate']!(),
    plainTimeISO: (name: unknown) => zoned(name)['toPlainTime']!(),
  };
  for (const [name, call] of Object.entries(now)) Reflect.set(temporal['Now']!, name, realm.own(call, name));
}

export function hideLocale(realm: Realm, zone: TimeZone, nowMs: () => number): void {
  const { String, Number, BigInt, Date } = realm.global;
  for (const { prototype } of [Number, BigInt]) completeMethod(realm, prototype, 'toLocaleString', withLocale);
  for (const name of ['toLocaleLowerCase', 'toLocaleUpperCase']) {
    completeMethod(realm, String.prototype, name, withLocale);
  }
  completeMethod(realm, String.prototype, 'localeCompare', ([other, ...rest]) => [other, ...withLocale(rest)]);
  for (const part of ['', 'Date', 'Time']) {
    completeMethod(realm, Date.prototype, `toLocale${part}String`, withZone(zone));
  }
  completeIntl(realm, zone, nowMs);
  completeTemporal(realm, zone, nowMs);
}
