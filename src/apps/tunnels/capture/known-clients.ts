/** The JA4s of real browsers, for a new connection to a host name. */
import { fingerprintsOf } from './fingerprints.ts';
import { extensionTypes, type ClientHello } from './hello.ts';

export interface KnownClient {
  readonly browser: 'chrome' | 'firefox';
  readonly name: string;
  readonly ja4: string;
  /** A fixture of test/apps/tunnels/capture, or the public report of a capture. */
  readonly source: string;
}

export const knownClients: readonly KnownClient[] = [
  { browser: 'chrome', name: 'Chromium 156', ja4: 't13d1517h2_8daaf6152771_cb7bf5808d99', source: 'chromium-156.hex' },
  {
    browser: 'chrome',
    name: 'Chromium 156',
    ja4: 'q13d0312h3_55b375c5d22e_178839b6cec1',
    source: 'chromium-156-quic.hex',
  },
  {
    browser: 'chrome',
    name: 'Chrome 151',
    ja4: 't13d1516h2_8daaf6152771_806a8c22fdea',
    source: 'github.com/apify/impit/pull/510',
  },
  {
    browser: 'chrome',
    name: 'Chrome 144',
    ja4: 't13d1516h2_8daaf6152771_d8a2da3f94cd',
    source: 'github.com/biandratti/huginn-proxy',
  },
  {
    browser: 'firefox',
    name: 'Firefox 154',
    ja4: 't13d1517h2_8daaf6152771_3cbfd9057e0d',
    source: 'github.com/lexiforest/curl-impersonate/issues/308',
  },
  { browser: 'firefox', name: 'Firefox 153', ja4: 't13d1617h2_86a278354501_3cbfd9057e0d', source: 'firefox-153.hex' },
  {
    browser: 'firefox',
    name: 'Firefox 153',
    ja4: 'q13d0315h3_55b375c5d22e_dc5437974b47',
    source: 'firefox-153-quic.hex',
  },
  {
    browser: 'firefox',
    name: 'Firefox 147',
    ja4: 't13d1717h2_5b57614c22b0_3cbfd9057e0d',
    source: 'github.com/biandratti/huginn-proxy',
  },
];

/** The JA4 that the client would have with a host name. Towards an IP address no client sends SNI. */
export function ja4WithName(hello: ClientHello): string {
  const others = hello.extensions.filter((type) => type !== extensionTypes.serverName);
  return fingerprintsOf({ ...hello, extensions: [extensionTypes.serverName, ...others] }).ja4;
}

/** The known browser that has this hello's JA4, if any. */
export function knownClientOf(hello: ClientHello): KnownClient | undefined {
  const ja4 = ja4WithName(hello);
  return knownClients.find((known) => known.ja4 === ja4);
}
