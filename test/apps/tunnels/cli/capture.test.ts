/** `orrery fingerprint` and `orrery lint-transport` as a user runs them. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { orreryHere } from '../../../support/orrery-here.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import {
  browserBytes,
  helloMessage,
  hex,
  joined,
  pcapOf,
  record,
  tcpConnection,
  tcpPacket,
  type Timed,
} from '../../../support/tunnels/made-captures.ts';

const [client, server] = [
  { address: '198.51.100.1', port: 50_000 },
  { address: '192.0.2.9', port: 443 },
];
const firefox = browserBytes('firefox-153.hex');
const firefoxPrints = 't13d1617h2_86a278354501_3cbfd9057e0d  6447ab086255d194909d4013b1a89e87';

function captureOf(hello: Buffer): Buffer {
  const packets: Timed[] = [];
  tcpConnection(packets, client, server, 1_000)('client', 1_001, hello);
  return pcapOf(packets);
}

function orrery(files: Readonly<Record<string, string | Buffer>>, ...parameters: string[]) {
  const folder = temporaryFolder();
  for (const [name, content] of Object.entries(files)) writeFileSync(join(folder, name), content);
  return orreryHere(parameters, { folder });
}

describe('fingerprint', () => {
  test('prints a line for each hello of a capture', async () => {
    expect(await orrery({ 'a.pcap': captureOf(firefox) }, 'fingerprint', 'a.pcap')).toEqual({
      exitCode: 0,
      stderr: '',
      stdout: `${firefoxPrints}  a.pcap:4  198.51.100.1:50000 > 192.0.2.9:443  localhost  (like Firefox 153)\n`,
    });
  });

  const digits = firefox.toString('hex');
  const pairs = (text: string, size = 2): string[] => text.match(new RegExp(`.{1,${size}}`, 'gu'))!;
  const dump = (line: (offset: string, row: string) => string): string =>
    pairs(digits, 32)
      .map((row, index) => line((index * 16).toString(16).padStart(4, '0'), row))
      .join('\n');
  const text = (row: string): string => 'ab cd 1234 ef 56'.slice(0, row.length / 2);

  test.each(
    Object.entries({
      records: firefox,
      'a bare message': firefox.subarray(5),
      'an Ethernet frame': joined(
        hex('000000000001 000000000002 0800'),
        tcpPacket(client, server, 1, firefox),
      ).toString('hex'),
      'colons and capitals': pairs(digits.toUpperCase()).join(':'),
      'an array of C': pairs(digits)
        .map((pair) => `0x${pair.replace(/^0/u, '')}`)
        .join(', '),
      'an escaped string': `"\\x${pairs(digits).join('\\x')}"`,
      'UTF-16 from Windows': Buffer.from(`\ufeff${pairs(digits, 60).join('\r\n')}\r\n`, 'utf16le'),
      xxd: dump((offset, row) => `0000${offset}: ${pairs(row, 4).join(' ').padEnd(39)}  ${text(row)}`),
      'hexdump -C': dump(
        (offset, row) =>
          `0000${offset}  ${pairs(row, 16)
            .map((half) => pairs(half).join(' '))
            .join('  ')}  |${text(row)}|`,
      ),
      Wireshark: dump((offset, row) => `${offset}   ${pairs(row).join(' ').padEnd(47)}   ${text(row)}`),
    }),
  )('reads a hello as %s', async (_form, hello) => {
    expect((await orrery({ hello }, 'fingerprint', 'hello')).stdout).toBe(
      `${firefoxPrints}  hello  localhost  (like Firefox 153)\n`,
    );
  });

  test('shows names from the wire as harmless text, also in JSON', async () => {
    const files = { hello: record(helloMessage({ serverName: '\x1b[2J\n\x9b \\', alpn: ['\x07'] })) };
    const escaped = String.raw`\x1b[2J\x0a\x9b\x20\x5c`;
    const { stdout } = await orrery(files, 'fingerprint', 'hello', '--raw');
    expect(stdout).toContain(`hello  ${escaped}\n  JA4_r   t13d010307_1301_002b\n`);
    const json: unknown = JSON.parse((await orrery(files, 'fingerprint', 'hello', '--json')).stdout);
    expect(json).toMatchObject({ serverName: escaped, alpn: ['\\x07'], packet: null, ja3Raw: '771,4865,0-16-43,,' });
  });

  test.each([
    [2, 'it is empty', ''],
    [2, 'line 2 has "hello", which is not hexadecimal', '1603\nhello'],
    [2, 'odd number', '160'],
    [2, 'ends within the hello', firefox.subarray(0, 1_448)],
    [2, 'too large', Buffer.alloc(1_100_000)],
    [23, 'cut short after packet 3', captureOf(firefox).subarray(0, -9)],
  ])('ends with %i for a file of which it says "%s", and still reads the next', async (exitCode, words, bad) => {
    expect(await orrery({ bad, good: firefox }, 'fingerprint', 'bad', 'good')).toMatchObject({
      exitCode,
      stderr: expect.stringContaining(words),
      stdout: expect.stringContaining(firefoxPrints),
    });
  });

  test('names a missing file and a folder', async () => {
    const { exitCode, stderr } = await orrery({}, 'fingerprint', 'gone', '.');
    expect([exitCode, stderr]).toEqual([
      2,
      'orrery: cannot read gone: it does not exist\norrery: cannot read .: it is a directory\n',
    ]);
  });
});

describe('lint-transport', () => {
  const key = 'a'.repeat(64);
  const files = {
    'tunnel.yaml': `version: 1\nend: client\nkeyFile: key\nlisten: 9000\nprofile: "1.1"\nserver: { key: ${key}, ticketKey: ${key} }\nroutes:
  - name: web\n    address: h2://192.0.2.9/feed\n    looksLike: chrome\n    shaping: none\n`,
    'a.pcap': captureOf(firefox),
    'empty.pcap': pcapOf([]),
    firefox: firefox,
  };
  const lint = (...parameters: string[]) =>
    orrery(files, 'lint-transport', 'tunnel.yaml', '--date', '2026-06-01', ...parameters);
  const except = ['--except', 'calibration,keys-from-tls', '--except', 'ping-cadence, idle-padding,sizes-and-times'];

  test('names the line or the packet of each failure, and what to do', async () => {
    const { exitCode, stdout } = await lint('a.pcap');
    expect(exitCode).toBe(20);
    expect(stdout).toContain('tunnel.yaml:11: route web: shaping is none; write "shaping: cover" at both ends\n');
    expect(stdout).toMatch(
      /^fail +ja4 \(1\.1 §5\.1\).*\n +a\.pcap, packet 4: route web: t13d1617h2\w+ is not a JA4 of chrome; set/mu,
    );
  });

  test('passes with a reference and exceptions, which stay visible', async () => {
    const { exitCode, stdout } = await lint('a.pcap', '--reference', 'firefox', '--json', ...except);
    const failed = expect.objectContaining({ id: 'calibration', outcome: 'fail', excepted: true });
    expect([exitCode, JSON.parse(stdout)]).toMatchObject([
      0,
      { lint: 'pass', packets: 4, rules: expect.arrayContaining([failed]) },
    ]);
  });

  test('does not pass with a capture that has nothing of the tunnel', async () => {
    expect(await lint('empty.pcap', ...except)).toMatchObject({
      exitCode: 23,
      stderr: expect.stringContaining('no packet belongs'),
    });
    expect(await lint('empty.pcap')).toMatchObject({ exitCode: 23, stdout: expect.stringMatching(/^fail /mu) });
  });

  test('says the order of swapped arguments', async () => {
    expect(await orrery(files, 'lint-transport', 'a.pcap', 'tunnel.yaml')).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('a.pcap: is not text; name the configuration first'),
    });
  });

  test.each([
    [['--date', '2027-02-30'], 'is not a date'],
    [['--except', 'ja5'], 'no rule "ja5"'],
    [['firefox'], 'name a pcap or pcapng file'],
    [['--reference', 'empty.pcap'], 'holds no client hello'],
  ])('refuses %j', async (parameters, words) => {
    expect(await lint(...parameters)).toMatchObject({ exitCode: 2, stderr: expect.stringContaining(words) });
  });
});
