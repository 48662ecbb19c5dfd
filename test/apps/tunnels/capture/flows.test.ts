/** From the bytes of a capture to its hellos: file formats, links, TCP, QUIC, damage and limits. */
import { gzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { Malformed } from '../../../../src/apps/tunnels/capture/cursor.ts';
import { fingerprintsOf } from '../../../../src/apps/tunnels/capture/fingerprints.ts';
import { FlowTable, readFlows } from '../../../../src/apps/tunnels/capture/flows.ts';
import type { Hello } from '../../../../src/apps/tunnels/capture/hello.ts';
import { looseHellos } from '../../../../src/apps/tunnels/capture/loose-bytes.ts';
import { endpointText, tcpFlags, type Packet } from '../../../../src/apps/tunnels/capture/packets.ts';
import {
  browserBytes,
  cryptoFrame,
  helloMessage,
  hex,
  initialPacket,
  joined,
  pcapngOf,
  pcapOf,
  record,
  serverHelloMessage,
  streamOf,
  tcpConnection,
  tcpPacket,
  udpPacket,
  type Timed,
} from '../../../support/tunnels/made-captures.ts';
import { clientHelloOf } from './client-hello.ts';

const client = { address: '192.0.2.1', port: 50_000 };
const server = { address: '198.51.100.7', port: 443 };
const chromium = browserBytes('chromium-156.hex');
const chromiumHello = clientHelloOf(chromium)!;
const small = record(helloMessage());
const timed = (packets: readonly Buffer[]): Timed[] =>
  packets.map((bytes, index) => ({ timeMs: 1_500 + index * 250, bytes }));

async function read(...chunks: Buffer[]) {
  const hellos: Hello[] = [];
  const packets: Packet[] = [];
  const { gaps } = await readFlows(streamOf(...chunks), {
    hello(_flow, packet, hello) {
      hellos.push(hello);
      packets.push(packet);
    },
  });
  return { hellos, packets, gaps };
}

const readPackets = (...packets: Buffer[]) => read(pcapOf(timed(packets)));

/** The bytes cut at the places, each piece with its offset. */
function cut(bytes: Buffer, places: readonly number[]): [number, Buffer][] {
  const starts = [...new Set([0, ...places.map((place) => place % bytes.length)])].sort((a, b) => a - b);
  return starts.map((start, index) => [start, bytes.subarray(start, starts[index + 1])]);
}

const places = fc.array(fc.oneof(fc.nat(8), fc.nat(3_000)), { maxLength: 10 });
/** Each piece once, some twice, in any order. */
const disordered = <Piece>(pieces: Piece[]) =>
  fc
    .subarray(pieces)
    .chain((twice) => fc.shuffledSubarray([...pieces, ...twice], { minLength: pieces.length + twice.length }));

describe('files', () => {
  const packets = timed([tcpPacket(client, server, 1, small)]);
  const forms = [true, false].flatMap((isLittle) => [
    pcapOf(packets, { isLittle }),
    pcapOf(packets, { isLittle, isNano: true }),
    pcapngOf(packets, { isLittle }),
  ]);

  test('pcap and pcapng are read in both byte orders and with their clocks, gzipped or not, in chunks of any size', async () => {
    for (const file of [...forms, ...forms.map((form) => gzipSync(form))]) {
      const found = await read(...Array.from(file, (byte) => Buffer.of(byte)));
      expect(found).toMatchObject({
        packets: [{ number: 1, timeMs: 1_500, source: client, destination: server }],
        gaps: [],
      });
    }
  });

  test('each section of pcapng has its own byte order and interfaces', async () => {
    const looped = timed([joined(hex('02000000'), tcpPacket({ ...client, port: 50_001 }, server, 1, small))]);
    const found = await read(pcapngOf(packets), pcapngOf(looped, { isLittle: false, linkType: 0 }));
    expect(found).toMatchObject({ packets: [{ number: 1 }, { number: 2, source: { port: 50_001 } }], gaps: [] });
  });

  test('a file that is cut short or damaged gives what it has, and says so', async () => {
    const two = timed([tcpPacket(client, server, 1, small), tcpPacket(server, client, 1, chromium)]);
    for (const file of [pcapOf(two), pcapngOf(two), gzipSync(pcapOf(two))]) {
      const { hellos, gaps } = await read(file.subarray(0, -200));
      expect([hellos.length, gaps]).toEqual([1, [expect.stringMatching(/(?:cut short|damaged) after packet 1/u)]]);
    }
    const { gaps } = await read(pcapOf(packets), Buffer.alloc(16, 0xff));
    expect(gaps).toEqual(['the capture is damaged after packet 1 (a packet claims 4294967295 bytes)']);
    await expect(read(gzipSync('a text'))).rejects.toThrow('neither pcap nor pcapng');
  });

  test('no mutation or cut of a file, and none of a hello, gives another error than Malformed', async () => {
    const quic = udpPacket(client, server, initialPacket(cryptoFrame(0, helloMessage())));
    const traffic = timed([
      tcpPacket(client, server, 1, small),
      tcpPacket(server, client, 1, record(serverHelloMessage(0x304))),
      quic,
    ]);
    const files = fc.constantFrom(
      pcapOf(traffic),
      pcapngOf(traffic),
      gzipSync(pcapOf(traffic)),
      small,
      helloMessage(),
      quic,
    );
    const changes = fc.array(fc.tuple(fc.nat(1_000), fc.oneof(fc.constantFrom(0, 1, 255), fc.nat(255))), {
      maxLength: 6,
    });
    await fc.assert(
      fc.property(files, changes, fc.option(fc.nat(600), { nil: undefined, freq: 2 }), async (file, edits, length) => {
        const bytes = Buffer.from(file);
        for (const [place, value] of edits) bytes[place % bytes.length] = value;
        const readers = [read, async (loose: Buffer) => looseHellos(loose).map(fingerprintsOf)];
        const results = await Promise.allSettled(readers.map((reader) => reader(bytes.subarray(0, length))));
        expect(
          results.filter((result) => result.status === 'rejected' && !(result.reason instanceof Malformed)),
        ).toEqual([]);
      }),
      { numRuns: 600 },
    );
  });
});

describe('links', () => {
  const macs = '000000000001 000000000002';
  test.each([
    ['Ethernet', 1, `${macs} 0800`],
    ['two VLAN tags', 1, `${macs} 88a8 0001 8100 0002 0800`],
    ['PPPoE', 1, `${macs} 8864 110000010000 0021`],
    ['Linux cooked', 113, '0000 0304 0006 0000000000000000 0800'],
    ['Linux cooked v2', 276, '0800 0000 00000001 0304 00 06 0000000000000000'],
    ['null', 0, '02000000'],
    ['loop', 108, '00000002'],
    ['IPv4', 228, ''],
  ])('%s, with a trailer', async (_name, linkType, header) => {
    const frame = joined(hex(header), tcpPacket(client, server, 1, small), hex('deadbeef'));
    expect(await read(pcapOf(timed([frame]), { linkType }))).toMatchObject({
      packets: [{ payloadBytes: small.length }],
      gaps: [],
    });
  });

  test.each([
    ['20010db8000000000001000000000001', '2001:db8::1:0:0:1'],
    ['00000000000000000000000000000001', '::1'],
    ['00100000000100000000000000000000', '10:0:1::'],
    ['00010000000200030004000500060007', '1:0:2:3:4:5:6:7'],
  ])('IPv6 with an extension header, from %s', async (address, text) => {
    const plain = tcpPacket({ address, port: 1 }, { address, port: 2 }, 1, small);
    const packet = joined(plain.subarray(0, 40), hex('0600 0000 0000 0000'), plain.subarray(40));
    packet.writeUIntBE((packet.length - 40) * 256 + 60, 4, 3);
    expect((await readPackets(packet)).packets.map(({ source }) => endpointText(source))).toEqual([`[${text}]:1`]);
  });

  test('what cannot be read is counted by its reason', async () => {
    const packet = tcpPacket(client, server, 1, chromium);
    expect(
      (await readPackets(Buffer.from(packet).fill(0x20, 6, 7), packet.subarray(0, 30), packet.subarray(0, 96))).gaps,
    ).toEqual([
      '1 packet with an IP fragment (packet 1)',
      '1 packet with cut or malformed headers (packet 2)',
      '1 flow with only a part of the hello (packet 3)',
    ]);
    const { gaps } = await read(pcapOf(timed([packet, packet]), { linkType: 127 }));
    expect(gaps).toEqual(['2 packets with the unknown link type 127 (such as packet 1)']);
  });
});

describe('TCP', () => {
  test('a post-quantum hello is found once, however records and segments cut, repeat and reorder it', async () => {
    const segments = fc.tuple(places, places).chain(([inRecords, inSegments]) => {
      const stream = joined(...cut(chromium.subarray(5), inRecords).map(([, fragment]) => record(fragment)));
      return disordered<[number, Buffer]>([...cut(stream, inSegments), [100, stream.subarray(100, 900)]]);
    });
    await fc.assert(
      fc.property(segments, fc.constantFrom(0, 0x7fff_ff00, 0xffff_ff00), async (pieces, first) => {
        const syn = tcpPacket(client, server, first, hex(''), tcpFlags.syn);
        const found = await readPackets(
          syn,
          ...pieces.map(([offset, bytes]) => tcpPacket(client, server, first + 1 + offset, bytes)),
        );
        expect(found).toMatchObject({ hellos: [chromiumHello], gaps: [] });
      }),
      { numRuns: 100 },
    );
  });

  test('TLS after a proxy request, a second hello after a retry request, and a reused port', async () => {
    const packets: Timed[] = [];
    const send = tcpConnection(packets, client, server, 0);
    send('client', 1, Buffer.from('CONNECT example.org:443 HTTP/1.1\r\n\r\n'));
    send('client', 2, chromium);
    send('server', 3, record(serverHelloMessage(0x304)));
    send('client', 4, joined(record(hex('01'), 20), small, record(small, 23)));
    packets.push({ timeMs: 5, bytes: tcpPacket(client, server, 777, small, tcpFlags.syn) });
    const second = { serverName: 'example.org' };
    expect(await read(pcapOf(packets))).toMatchObject({
      hellos: [chromiumHello, { version: 0x304 }, second, second],
      gaps: [],
    });
  });

  test('flows have directions, sizes and times, also where the capture begins with the server', async () => {
    const seen: unknown[] = [];
    const packets = timed([
      tcpPacket(server, client, 1, hex('aabb')),
      tcpPacket(client, server, 1, chromium).subarray(0, 60),
    ]);
    await readFlows(streamOf(pcapOf(packets)), {
      packet: (flow, { timeMs, payloadBytes }, isFromClient) =>
        seen.push([flow.server, isFromClient, payloadBytes, timeMs]),
    });
    expect(seen).toEqual([
      [server, false, 2, 1_500],
      [server, true, chromium.length, 1_750],
    ]);
  });

  test('a hello that is malformed, too large or buried behind a gap is refused, and other flows go on', async () => {
    const from = (port: number, sequence: number, bytes: Buffer): Buffer =>
      tcpPacket({ ...client, port }, server, sequence, bytes);
    const buried = Array.from({ length: 300 }, (_, index) => from(3, 1_000 + index * 2, hex('00')));
    const { hellos, gaps } = await readPackets(
      from(1, 1, record(hex('01 000002 0303'))),
      from(2, 1, record(hex('01 ffffff'))),
      from(3, 1, small.subarray(0, 9)),
      ...buried,
      from(4, 1, small),
    );
    expect(hellos).toHaveLength(1);
    expect(gaps.join('\n')).toMatch(
      /past the end of the ClientHello.*\n.*claims 16777215 bytes.*\n.*too much data follows a gap/u,
    );
  });

  test.each([
    [70_000, 9],
    [1_200, 60_000],
  ])('%i unfinished hellos of %i bytes push out a silent flow, not an active one', (count, size) => {
    const ports: number[] = [];
    const table = new FlowTable({ hello: (flow) => ports.push(flow.client.port) });
    const add = (address: string, port: number, sequence: number, payload: Buffer): void =>
      table.add({
        number: 1,
        timeMs: 0,
        protocol: 'tcp',
        source: { address, port },
        destination: server,
        sequence,
        flags: 0,
        payload,
        payloadBytes: 1,
      });
    for (const port of [2_000, 3_000]) add('honest', port, 0, small.subarray(0, 9));
    const unfinished = joined(hex('160303ffff01'), Buffer.alloc(size - 6));
    for (let index = 0; index < count; index += 1) {
      add(`flood ${index}`, 4_000, 0, unfinished);
      if (index % 100 === 0) add('honest', 3_000, 9, hex(''));
    }
    for (const port of [2_000, 3_000]) add('honest', port, 9, small.subarray(9));
    expect(ports).toEqual([3_000]);
    expect(table.end()).toEqual([expect.stringContaining(`${count + 1} flows with only a part`)]);
  });
});

describe('QUIC', () => {
  const version2 = 0x6b3343cf;
  const rfcFrames = Buffer.concat(
    [
      hex(
        '060040f1010000ed0303ebf8fa56f12939b9584a3896472ec40bb863cfd3e86804fe3a47f06a2b69484c00000413011302010000c000000010000e00000b6578616d' +
          '706c652e636f6dff01000100000a00080006001d0017001800100007000504616c706e000500050100000000003300260024001d00209370b2c9caa47fbabaf455' +
          '9fedba753de171fa71f50f1ce15d43e994ec74d748002b0003020304000d0010000e0403050306030203080408050806002d00020101001c0002400100390032' +
          '0408ffffffffffffffff05048000ffff07048000ffff0801100104800075300901100f088394c8f03e51570806048000ffff',
      ),
    ],
    1_162,
  );

  // The packet is sealed here; its published header and tag show that it is the published packet.
  test.each([
    ['RFC 9001', 1, 'c000000001088394c8f03e5157080000449e7b9aec34', 'e221af44860018ab0856972e194cd934'],
    ['RFC 9369', version2, 'd76b3343cf088394c8f03e5157080000449ea0c95e82', 'a18b2faa745b6fe189cf772a9f84cbfc'],
  ])('the client Initial of %s, A.2', async (_name, version, header, tag) => {
    const packet = initialPacket(rfcFrames, { version });
    expect([packet.subarray(0, 22), packet.subarray(-16)]).toEqual([hex(header), hex(tag)]);
    const found = await readPackets(udpPacket(client, server, packet));
    expect(found).toMatchObject({ hellos: [{ over: 'quic', serverName: 'example.com', alpn: ['alpn'] }], gaps: [] });
  });

  test('CRYPTO frames may be scattered over packets, among other frames', async () => {
    const frames = places.chain((at) => disordered(cut(chromium.subarray(5), at)));
    await fc.assert(
      fc.property(frames, fc.constantFrom(1, version2), async (pieces, version) => {
        const others = hex('00 01 02 05000100 0000 03 00000000 010203');
        const packets = pieces.map(([at, bytes], number) =>
          initialPacket(joined(others, cryptoFrame(at, bytes)), { version, number }),
        );
        const found = await readPackets(...packets.map((packet) => udpPacket(client, server, packet)));
        expect(found).toMatchObject({ hellos: [{ ...chromiumHello, over: 'quic' }], gaps: [] });
      }),
      { numRuns: 40 },
    );
  });

  test("the keys stay when the client adopts the server's id, and change after a Retry", async () => {
    const message = helloMessage();
    const found = await readPackets(
      udpPacket(client, server, initialPacket(cryptoFrame(0, message.subarray(0, 30)))),
      udpPacket(client, server, initialPacket(cryptoFrame(30, message.subarray(30)), { headerId: 'aa' })),
      udpPacket(server, client, hex('f0 00000001 00 01bb ffffffffffff')),
      udpPacket(client, server, initialPacket(cryptoFrame(0, message), { id: 'bb' })),
      udpPacket(
        server,
        client,
        initialPacket(cryptoFrame(0, serverHelloMessage(0x304)), { id: 'bb', headerId: '', side: 'server' }),
      ),
    );
    expect(found).toMatchObject({
      hellos: [{ kind: 'client' }, { kind: 'client' }, { kind: 'server', version: 0x304 }],
      gaps: [],
    });
  });

  test('a forged packet gives no hello, and any frames under valid keys give at most a gap', async () => {
    const forged = initialPacket(rfcFrames).fill(0, 900, 901);
    expect(await readPackets(udpPacket(client, server, forged))).toMatchObject({
      hellos: [],
      gaps: [expect.stringContaining('1 flow')],
    });
    const bytes = fc.array(fc.oneof(fc.constantFrom(0, 1, 2, 3, 6, 255), fc.nat(255)), { maxLength: 30 });
    await fc.assert(
      fc.property(bytes, async (frames) => {
        expect(
          (await readPackets(udpPacket(client, server, initialPacket(Buffer.from(frames))))).gaps.length,
        ).toBeLessThan(3);
      }),
      { numRuns: 100 },
    );
  });
});
