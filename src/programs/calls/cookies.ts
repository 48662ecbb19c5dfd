/**
 * A simulated caller's cookies for one service. All nodes of the service count as one site behind TLS, so `Domain` and
 * `Secure` are ignored. A caller has no clock, so a cookie stays until the service removes it.
 */
import type { Cookie } from '../../authoring/protocols/http-callers.ts';

const cookiesMax = 180;
/**
 * An `Expires` before this year removes a cookie. Simulated clocks start on 1 January 2030, and may jump back into
 * 2029.
 */
const earliestYear = 2029;

function splitPair(text: string): [name: string, value: string] {
  const [name = '', ...rest] = text.split('=');
  return [name.trim(), rest.join('=').trim()];
}

const withoutQuery = (path: string): string => path.split('?', 1)[0]!;

/** The cookies after one `Set-Cookie` in the answer to a request for `requestPath`. */
export function setCookie(cookies: readonly Cookie[], header: string, requestPath: string): readonly Cookie[] {
  const [pair, ...rest] = header.split(';').map(splitPair);
  const [name, value] = pair!;
  const attributes = new Map(rest.map(([key, text]) => [key.toLowerCase(), text]));
  const pathAttribute = attributes.get('path') ?? '';
  const path = pathAttribute.startsWith('/')
    ? pathAttribute
    : withoutQuery(requestPath).replace(/\/[^/]*$/u, '') || '/';

  const isExpired = attributes.has('max-age')
    ? Number(attributes.get('max-age')) <= 0
    : Number(/\d{4}/u.exec(attributes.get('expires') ?? '')?.[0]) < earliestYear;
  const otherCookies = cookies.filter((other) => other.name !== name || other.path !== path);
  return isExpired || value === '' ? otherCookies : [...otherCookies, { name, value, path }].slice(-cookiesMax);
}

/**
 * The `Cookie` header of a request; empty without cookies. `written` is the scenario's own header, whose cookies win.
 */
export function writeCookies(cookies: readonly Cookie[], requestPath: string, written = ''): string {
  const requestDirectory = `${withoutQuery(requestPath)}/`;
  const writtenNames = new Set(written.split(';').map((pair) => splitPair(pair)[0]));
  const pairs = cookies
    .filter(
      ({ name, path }) =>
        !writtenNames.has(name) && requestDirectory.startsWith(path.endsWith('/') ? path : `${path}/`),
    )
    .sort((a, b) => b.path.length - a.path.length)
    .map(({ name, value }) => `${name}=${value}`);
  return [written, ...pairs].filter(Boolean).join('; ');
}
