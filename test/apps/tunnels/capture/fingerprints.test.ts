/** JA3 and JA4 against the examples of their documents, FoxIO's captures and real browsers. */
import { createReadStream, existsSync, readdirSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { expect, test } from 'vitest';
import { fingerprintsOf, type Fingerprints } from '../../../../src/apps/tunnels/capture/fingerprints.ts';
import { readFlows } from '../../../../src/apps/tunnels/capture/flows.ts';
import { knownClientOf, knownClients } from '../../../../src/apps/tunnels/capture/known-clients.ts';
import { looseHellos } from '../../../../src/apps/tunnels/capture/loose-bytes.ts';
import { browserBytes, helloMessage, record, type HelloFields } from '../../../support/tunnels/made-captures.ts';
import { readVectors } from '../../../support/values/vectors.ts';
import { clientHelloOf } from './client-hello.ts';

const printsOf = (fields: HelloFields): Fingerprints => fingerprintsOf(clientHelloOf(record(helloMessage(fields)))!);
const values = (text: string): number[] => text.split(',').map((value) => Number.parseInt(value, 16));

const example = {
  ciphers: values('1301,1302,1303,c02b,c02f,c02c,c030,cca9,cca8,c013,c014,009c,009d,002f,0035'),
  extensions: values('001b,0000,0033,0010,4469,0017,002d,000d,0005,0023,0012,002b,ff01,000b,000a,0015'),
  algorithms: values('0403,0804,0401,0503,0805,0501,0806,0601'),
};

test('the example of the JA4 document', () => {
  expect(printsOf(example)).toMatchObject({
    ja4: 't13d1516h2_8daaf6152771_e5627efa2ab1',
    ja4Original: 't13d1516h2_acb858a92679_18f69afefd3d',
  });
  expect(printsOf({ ...example, algorithms: [] }).ja4).toBe('t13d1516h2_8daaf6152771_6d807ffa2a79');
});

test('GREASE changes no fingerprint, in any list', () => {
  const greased = {
    ciphers: [0x0a0a, ...example.ciphers],
    extensions: [0x1a1a, ...example.extensions, 0xfafa],
    algorithms: [0x2a2a, ...example.algorithms],
    versions: [0x3a3a, 0x304],
    groups: [0x4a4a],
    alpn: ['\x5a\x5a', 'h2'],
  };
  expect(printsOf(greased)).toEqual(printsOf(example));
  expect(printsOf({ ciphers: [0x0a1a] }).ja4).toMatch(/^t13d01/u);
});

test.each([
  [['http/1.1', 'h2'], 'h1'],
  [['x'], 'xx'],
  [[''], '00'],
  [[], '00'],
  [['\xab'], 'ab'],
  [['\xab\xcd'], 'ad'],
  [['0\xab'], '3b'],
  [['01\xab\xcd'], '3d'],
  [['0\xab\xcd1'], '01'],
])('the ALPN %j is %s in JA4', (alpn, code) => {
  expect(printsOf({ alpn }).ja4.slice(8, 10)).toBe(code);
});

test('JA4 has zeros for empty lists, 99 for long ones, and the highest version', () => {
  expect(printsOf({ version: 0x300, ciphers: [], extensions: [] }).ja4).toBe('ts3i000000_000000000000_000000000000');
  expect(printsOf({ ciphers: Array.from({ length: 120 }, (_, index) => index), versions: [0x302, 0x303] }).ja4).toMatch(
    /^t12d9903h2_/u,
  );
  expect(printsOf({ versions: [0x7f1c] }).ja4).toMatch(/^t00/u);
});

test('the two examples of JA3', () => {
  const ciphers = [47, 53, 5, 10, 49161, 49162, 49171, 49172, 50, 56, 19, 4];
  expect(printsOf({ version: 769, ciphers, extensions: [0, 10, 11], groups: [23, 24, 25] }).ja3).toBe(
    'ada70206e40642a3e4461f35503241d5',
  );
  expect(printsOf({ version: 769, ciphers: [4, 5, 10, 9, 100, 98, 3, 6, 19, 18, 99], extensions: [] })).toMatchObject({
    ja3Raw: '769,4-5-10-9-100-98-3-6-19-18-99,,,',
    ja3: 'de350869b8c85de67a350c8d186f11e6',
  });
});

test.each(knownClients.filter(({ source }) => source.endsWith('.hex')))(
  '$source is known as $name, also without SNI',
  (known) => {
    const [hello] = looseHellos(browserBytes(known.source));
    expect(fingerprintsOf(hello!).ja4).toBe(known.ja4);
    expect(knownClientOf({ ...hello!, extensions: hello!.extensions.filter((type) => type !== 0) })).toBe(known);
  },
);

test.each([
  ['chromium-156.hex', '5976fdae355c56fbc28e8986b9aed0f5'],
  ['chromium-156-quic.hex', '9a44c909e8f130051481c4a336eccef8'],
  ['firefox-153.hex', '6447ab086255d194909d4013b1a89e87'],
])('%s has the JA3 that tshark 4.0.17 gave', (file, ja3) => {
  expect(looseHellos(browserBytes(file)).map((hello) => fingerprintsOf(hello).ja3)).toEqual([ja3]);
});

const folder = process.env['ORRERY_DATA']
  ?.split(delimiter)
  .map((data) => join(data, 'vectors', 'ja4'))
  .find((path) => existsSync(path));
/** FoxIO publishes this one only in the snapshots of its Rust program. */
const withoutFile: Record<string, unknown> = {
  'quic-tls-handshake.pcapng': [{ 'JA4.1': 'q13d0310h3_55b375c5d22e_cd85d2d88918' }],
};

test.skipIf(folder === undefined)("all of FoxIO's captures agree (needs files of ORRERY_DATA)", async () => {
  const files = readdirSync(folder!).filter((name) => /\.pcap(?:ng)?$/u.test(name));
  expect(files.length).toBeGreaterThanOrEqual(3);
  for (const file of files) {
    const found: object[] = [];
    const { gaps } = await readFlows(createReadStream(join(folder!, file)), {
      hello(_flow, { source, destination }, hello) {
        if (hello.kind !== 'client') return;
        const { ja4, ja4Raw, ja4Original, ja4RawOriginal } = fingerprintsOf(hello);
        const place = {
          src: source.address,
          srcport: String(source.port),
          dst: destination.address,
          domain: hello.serverName,
        };
        found.push({ ...place, 'JA4.1': ja4, 'JA4_r.1': ja4Raw, 'JA4_o.1': ja4Original, 'JA4_ro.1': ja4RawOriginal });
      },
    });
    const published = (readVectors(`ja4/${file}.json`) ?? withoutFile[file]) as object[];
    const isOurs = ([key]: [string, unknown]): boolean =>
      /^(?:JA4(?:_r|_o|_ro)?\.1|src|srcport|dst|domain)$/u.test(key);
    expect(found, file).toMatchObject(
      published.map((stream) => Object.fromEntries(Object.entries(stream).filter(isOurs))),
    );
    expect(gaps, file).toEqual([]);
  }
});
