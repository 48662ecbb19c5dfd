/** Takes the values under `keep` and `share` from an answer. */
import { unescape } from 'node:querystring';
import { keptIdsMax, type Cookie, type KeptValue } from '../../authoring/protocols/http-callers.ts';
import type { Answer } from './answer-reader.ts';
import { jsonIn } from './operations.ts';

function stepInto(whole: unknown, step: string): unknown[] {
  if (typeof whole !== 'object' || whole === null) return [undefined];
  if (step === '*') return Object.values(whole).slice(0, keptIdsMax);
  return [Object.hasOwn(whole, step) ? (whole as Record<string, unknown>)[step] : undefined];
}

function readSource(source: string, { headers, body }: Answer, cookies: readonly Cookie[]): unknown[] {
  const [, place, name = ''] = /^(header|cookie) (.+)$/u.exec(source) ?? [];
  if (place === 'cookie') return cookies.filter((one) => one.name === name).map(({ value }) => unescape(value));
  if (place === 'header') {
    const value = headers.get(name.toLowerCase());
    if (value === undefined || name.toLowerCase() !== 'location') return [value];
    return [unescape(value.split('?', 1)[0]!.split('/').findLast(Boolean) ?? '')];
  }

  const text = body.toString();
  const whole = jsonIn(text) ?? text;
  const alternatives = source.split(' or ').map((path) => {
    const steps = path === '.' ? [] : path.split('.');
    return steps.reduce<unknown[]>((parts, step) => parts.flatMap((part) => stepInto(part, step)), [whole]);
  });
  return alternatives.find((values) => values.some((value) => ['string', 'number'].includes(typeof value))) ?? [];
}

/** The values at a source: one for each item of a `*`, and undefined where there is no text or number. */
export function findValues(source: string, answer: Answer, cookies: readonly Cookie[]): (KeptValue | undefined)[] {
  return readSource(source, answer, cookies).map((value) => {
    if (typeof value === 'string') return value.toWellFormed();
    return typeof value === 'number' && Number.isFinite(value) ? value : undefined;
  });
}
