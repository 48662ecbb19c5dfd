/** Which answers of an HTTP server are worth another request, and when. */

/** RFC 9110 §15.5.9 and §15.6, RFC 6585 §4. Content delivery networks add statuses from 520 on. */
export const isTransient = (status: number): boolean =>
  [408, 425, 429, 500, 502, 503, 504].includes(status) || status >= 520;

/** The wait that an answer asks for; 0 if it names none. */
export function retryAfterMs(headers: Headers, nowMs: number): number {
  const value = headers.get('retry-after') ?? '';
  if (/^\d+(?:\.\d+)?$/u.test(value)) return Number(value) * 1_000;
  const dateMs = httpDateMs(value);
  // The server's own date makes the wait independent of this machine's clock.
  if (dateMs !== undefined) return Math.max(0, dateMs - (httpDateMs(headers.get('date') ?? '') ?? nowMs));
  // The Hugging Face hub names the remaining requests and the seconds until more: `"resolvers";r=0;t=55`.
  const [, seconds = 0] = /;\s*r=0\s*;\s*t=(\d+)/u.exec(headers.get('ratelimit') ?? '') ?? [];
  return Number(seconds) * 1_000;
}

/** All three forms of RFC 9110 §5.6.7 are in GMT, although one does not say so. */
function httpDateMs(text: string): number | undefined {
  if (!/\d\d:\d\d:\d\d/u.test(text)) return undefined;
  return Date.parse(text.endsWith('GMT') ? text : `${text} GMT`) || undefined;
}
