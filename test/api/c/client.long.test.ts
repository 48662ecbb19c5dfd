/** The C client against JavaScript's JSON, and against a mock server. test/package.long.test.ts has real nodes. */
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fc } from '@fast-check/vitest';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { jsonToValue, valueToJson } from '../../../src/platform/json-value.ts';
import { outputOf, programOrSkip } from '../../support/outside-programs.ts';
import { freePort } from '../../support/ports.ts';
import { randomInt } from '../../support/random.ts';
import { anyValue } from '../../support/values/json-values.ts';
import { repositoryRoot } from '../../tidy/sources.ts';
import { hasCompilers, sourcesIn, warnings } from './compiler.ts';
import { Driver, header, type Ending, type Settings } from './driver.ts';

let folder: string;
let driver: Driver;

beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'orrery-c-'));
  if (hasCompilers) driver = new Driver(folder);
});

afterAll(() => rmSync(folder, { recursive: true, force: true }));

const sample = async <Drawn>(arbitrary: fc.Arbitrary<Drawn>, numRuns: number): Promise<Drawn[]> =>
  await fc.sample(arbitrary, { numRuns, seed: randomInt(2 ** 31) });

describe.skipIf(!hasCompilers)('the header (needs a C compiler)', () => {
  const declarations = [...header.matchAll(/\/\*\*\n(.*?) \*\/\n(.*?[;{])/gsu)].map(([, comment, code]) => ({
    name: /(\w+)(?:\(.*| \{|;)$/su.exec(code!.replace(/\(.*/su, '('))![1]!,
    example: comment!.match(/(?<=^ \* {3}).*/gmu) ?? [],
  }));

  test('has an example at every public name', () => {
    const names = new Set(header.replaceAll(/\/\*.*?\*\//gsu, '').match(/\borrery_\w+/gu));
    const shown = declarations.filter(({ name, example }) => example.join('\n').includes(name));
    expect(new Set(shown.map(({ name }) => name))).toEqual(names);
  });

  test('has examples that compile as C++, and link with a library that has no variables and no foreign names', () => {
    const examples = declarations.map(({ example }) => `  {\n${example.join('\n')}\n  }`);
    const includes = ['<stdio.h>', '<stdlib.h>', '<string.h>', '"orrery.h"'].map((file) => `#include ${file}`);
    const variables = 'orrery_client *node; orrery_error error; orrery_value *input, *result;';
    const program = [...includes, variables, 'void examples() {', ...examples, '}', 'int main() {}', ''];
    writeFileSync(join(folder, 'examples.cpp'), program.join('\n'));
    outputOf('cc', ['-std=c23', '-O1', '-D_GNU_SOURCE', ...warnings, '-c', ...sourcesIn(repositoryRoot)], {
      cwd: folder,
    });
    const objects = sourcesIn(repositoryRoot).map((source) => source.replace(/.*\/(\w+)\.c$/u, '$1.o'));
    const flags = [...warnings, '-I', join(repositoryRoot, 'sdk', 'c')];
    outputOf('c++', ['-std=c++23', ...flags, 'examples.cpp', ...objects, '-o', 'examples'], { cwd: folder });
    const symbols = outputOf('nm', objects, { cwd: folder });
    expect(symbols).toMatch(/ T _?orrery_call$/mu);
    expect(symbols.match(/ [bBCD] .*| [A-TV-Z] (?!_?orr(?:ery)?_).*/gu)).toBeNull();
  });
});

describe.skipIf(!hasCompilers)('JSON (needs a C compiler)', () => {
  const isWhole = (json: string): boolean => !/\\ud[89a-f]/iu.test(json);

  test('is read as JSON.parse reads it, and written so that JSON.parse gives it back', async () => {
    const texts = (await sample(anyValue, 500)).map(valueToJson);
    const spaced = texts.map((text) => JSON.stringify(JSON.parse(text), null, '\t \r'));
    const escaped = texts.map((text) =>
      text.replaceAll(/[\u007F-\uFFFF]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`),
    );
    for (const [place, { value, written, rebuilt }] of driver.convert([...texts, ...spaced, ...escaped]).entries()) {
      const text = texts[place % texts.length]!;
      expect(value).toEqual(jsonToValue(text));
      expect(JSON.stringify(JSON.parse(written))).toBe(text);
      expect(text.includes('\\u0000') ? written : rebuilt).toBe(written);
    }
  });

  test('has texts and whole numbers as JSON.stringify writes them', async () => {
    const ascii = String.fromCodePoint(...Array.from({ length: 128 }, (_, code) => code));
    const drawn = await sample(
      fc.oneof(fc.string({ unit: 'binary' }), fc.integer({ min: -1e15 + 1, max: 1e15 - 1 })),
      300,
    );
    const texts = [ascii, '","to":"another', 2 ** 53 - 1, ...drawn].map((value) => JSON.stringify(value));
    expect(driver.convert(texts).map(({ rebuilt }) => rebuilt)).toEqual(texts);
  });

  test('is refused exactly where the node refuses it, after a cut or a changed character', async () => {
    const signs = [...'{}[]",:\\-+.eE01u$ \n\0tn', ''];
    const changed = (await sample(anyValue, 1_000)).flatMap((value) => {
      const characters = [...valueToJson(value)];
      const at = randomInt(characters.length);
      return [characters.slice(0, at), characters.with(at, signs[randomInt(signs.length)]!)].map((one) => one.join(''));
    });
    const numbers = ['01', '-', '1.', '.5', '1e', '+1', '-0', '1E+2', '1e999', '1e-999', `1e${'9'.repeat(30)}`, 'NaN'];
    const tags = ['"0"', '"0F"', '"0\\u0000"', '1', '"00","a":1', '""'].map((digits) => `{"$bytes":${digits}}`);
    const others = ['{"a":1,"$bytes":""}', '{"$number":"1"}', '{"$":1}', '{"a":1,"a":2}', '[1,]', '1 2', '\uFEFF1'];
    const texts = [...changed.filter(isWhole), ...numbers, `0.${'0'.repeat(400)}1e401`, ...tags, ...others];
    expect(driver.convert(texts).map(({ value }, place) => [texts[place], value])).toEqual(
      texts.map((text) => [text, jsonToValue(text)]),
    );
  });

  test('must be UTF-8, and has no half of a surrogate pair', async () => {
    const byte = fc.constantFrom(0x41, 0x80, 0x8f, 0x90, 0x9f, 0xa0, 0xbf, 0xc0, 0xc2, 0xe0, 0xed, 0xf0, 0xf4, 0xf5);
    const drawn = (await sample(fc.array(byte, { maxLength: 4 }), 3_000)).map((bytes) =>
      Buffer.from([34, ...bytes, 34]),
    );
    expect(driver.convert(drawn).map(({ value }) => value)).toEqual(
      drawn.map((json) => (json.toString().includes('\uFFFD') ? undefined : JSON.parse(json.toString()))),
    );
    const halves = ['"\\ud83d"', '"\\ude00\\ud83d\\ude00"', '"\\ud83d\\u0041"', '"\\ud83d\\n"'];
    expect(driver.convert(halves).map(({ value }) => value)).toEqual(
      halves.map((json) => JSON.parse(json).toWellFormed()),
    );
  });

  test('has at most 128 levels, and a field that is set again keeps its place', () => {
    const nested = [128, 129, 100_000].map((levels) => '['.repeat(levels) + ']'.repeat(levels));
    const converted = driver.convert([...nested, '{"a":[1],"b":2,"a":3}']);
    expect(converted.map(({ rebuilt }) => rebuilt)).toEqual([nested[0], '', '', '{"a":3,"b":2}']);
  });

  test('has a point where the locale has a comma', (context) => {
    const characters = Array.from({ length: 128 }, (_, code) => code.toString(16).padStart(2, '0'));
    const table = characters.map((code) => `<U00${code.toUpperCase()}> \\x${code}`);
    writeFileSync(join(folder, 'ascii'), ['<code_set_name> ASCII', 'CHARMAP', ...table, 'END CHARMAP', ''].join('\n'));
    writeFileSync(
      join(folder, 'rules'),
      'LC_NUMERIC\ndecimal_point ","\nthousands_sep ""\ngrouping -1\nEND LC_NUMERIC\n',
    );
    spawnSync(programOrSkip(context, 'localedef'), ['-c', '-f', './ascii', '-i', './rules', './comma'], {
      cwd: folder,
    });
    // The C library never frees the path of its locales.
    const env = { LOCPATH: folder, LC_NUMERIC: 'comma', ASAN_OPTIONS: 'detect_leaks=0' };
    context.skip(outputOf(driver.program, ['point'], { env }) !== '"0,5"\n', 'localedef made no locale');
    const json = '[0.5,-1.25e-100,0.30000000000000004]';
    expect(driver.convert([json], env)).toEqual([{ value: JSON.parse(json), written: json, rebuilt: json }]);
  });
});

type Answer = string | ((socket: Socket) => void);

function answerOf(status: number, body: unknown, ...headers: string[]): string {
  const text = typeof body === 'string' ? body : JSON.stringify(body);
  return [`HTTP/1.1 ${status} Words`, `Content-Length: ${Buffer.byteLength(text)}`, ...headers, '', text].join('\r\n');
}

/** Gives each request the next answer, and the last one again. A request is read up to 1 MiB. */
async function mock(...answers: Answer[]): Promise<{ address: string; requests: string[] }> {
  const requests: string[] = [];
  const server = createServer((socket) => {
    let request = Buffer.alloc(0);
    socket.on('error', () => {}).setNoDelay();
    socket.on('data', function take(part: Buffer) {
      request = Buffer.concat([request, part]);
      const [head, length] = /^.*?Content-Length: (\d+)\r\n\r\n/su.exec(request.toString('latin1')) ?? [];
      if (head === undefined || request.length < Math.min(head.length + Number(length), 1_048_576)) return;
      socket.off('data', take).pause();
      const answer = answers[requests.push(request.toString()) - 1] ?? answers.at(-1)!;
      if (typeof answer === 'string') socket.end(answer).resume();
      else answer(socket);
    });
    onTestFinished(() => void socket.destroy());
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => void server.close());
  return { address: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, requests };
}

const endingWith = async (answer: Answer, settings?: Settings): Promise<Ending> =>
  driver.call((await mock(answer)).address, 'put', settings);

const done = answerOf(200, { later: 1, result: [7] });
const chunkedHead = 'HTTP/1.1 200 OK\r\ntransfer-encoding: Chunked\r\n\r\n';
const chunked = `${chunkedHead}A;note=1\r\n{"result":\r\n4\r\n[7]}\r\n0\r\n`;

describe.skipIf(!hasCompilers)('a request (needs a C compiler)', () => {
  test('has the token, and the input in the form of the API', async () => {
    const fields = { text: 'ü"\r\n\0', $key: [Uint8Array.of(0, 255), null, true, -1.5, Infinity] };
    const { address, requests } = await mock(answerOf(200, valueToJson({ result: fields })));
    const [input, tokenFile] = [valueToJson(fields), join(folder, 'token')];
    writeFileSync(tokenFile, 'secret\n');
    const ending = await driver.call(`${address}/behind/`, 'store.put', { input, tokenFile });
    expect(ending).toMatchObject({ outcome: 'OK', message: '', result: fields });
    expect(requests.map((request) => request.split('\r\n'))).toEqual([
      [
        'POST /behind/v1/operations/store.put HTTP/1.1',
        `Host: ${new URL(address).host}`,
        'Connection: close',
        'Authorization: Bearer secret',
        'Content-Type: application/json',
        `Content-Length: ${Buffer.byteLength(input)}`,
        '',
        input,
      ],
    ]);
  });

  test('without an input or a token goes to a host by its name', async () => {
    const { address, requests } = await mock(done);
    expect((await driver.call(address.replace('127.0.0.1', 'localhost'), 'put')).result).toEqual([7]);
    expect(requests[0]).toMatch(/close\r\nContent-Type: application\/json\r\nContent-Length: 2\r\n\r\n\{\}$/u);
  });

  test('of another kind gives plain JSON, or the text of the metrics', async () => {
    const { address } = await mock(answerOf(200, { $ref: 'a' }), answerOf(200, 'up 1\n'));
    expect((await driver.call(address, '/openapi.json', { method: 'GET' })).result).toEqual({ $ref: 'a' });
    expect((await driver.call(address, '/metrics', { method: 'GET' })).result).toBe('up 1\n');
    expect((await driver.call(address, '/v1/status', { method: 'GET' })).outcome).toBe('BAD_ANSWER');
  });

  test('with a wrong argument is not sent, and the error does not repeat it', async () => {
    const { address, requests } = await mock(done);
    const twoLines = join(folder, 'two-lines');
    writeFileSync(twoLines, 'secret\nX: 1\n');
    const hosts = ['', 'secret@127.0.0.1', '127.0.0.1:0', '127.0.0.1:65536', '127.0.0.1:', '[::1', '[::1]x', ':80'];
    const addresses = [`${address}/secret\r\nX: 1`, `${address}/?secret`, 'secret', address + '/secret'.repeat(40)];
    const names = ['', 'secret HTTP/1.1\r\nX: 1', '../training', 'a/../b', 'secret?a', '%2e', 'secret'.repeat(43)];
    const settings: Settings[] = [
      ...['secret\r\nX: 1', 'secretü', 'secret'.repeat(683)].map((token) => ({ token })),
      ...[twoLines, folder, join(folder, 'secret'), '/dev/null'].map((tokenFile) => ({ tokenFile })),
      { token: 'secret', tokenFile: twoLines },
      { timeoutMs: 0 },
      { waitMsMax: -1 },
      { bytesMax: 0 },
      { method: 'GET' },
    ];
    const endings = await Promise.all([
      ...[...hosts.map((host) => `http://${host}`), ...addresses].map((one) => driver.call(one, 'put')),
      ...names.map((name) => driver.call(address, name)),
      ...settings.map((one) => driver.call(address, 'put', one)),
      driver.call(address, '/v1/status', { method: 'GET / HTTP/1.1\r\nsecret:' }),
      driver.call(address, '/secret\r\n', { method: 'GET' }),
      driver.call(address.replace('http', 'https'), 'put'),
    ]);
    for (const ending of endings) expect(ending).toMatchObject({ outcome: 'BAD_CALL', mayHaveBeenDone: false });
    expect(JSON.stringify(endings)).not.toContain('secret');
    expect(endings.at(-1)!.message).toMatch(/only plain HTTP.*tunnel/u);
    expect(requests).toEqual([]);
  });

  test('with an input that was built wrongly is not sent', async () => {
    const { address, requests } = await mock(done);
    const endings = await driver.endings('mistakes', address);
    const words = /not UTF-8|NULL for|two owners|on no list|128 levels|be an object|client is NULL/u;
    expect(endings.map(({ message, field }) => `${words.exec(message)?.[0]} ${field}`.trim())).toEqual([
      'not UTF-8 note',
      'not UTF-8 note',
      'NULL for note',
      'NULL for note',
      'NULL for',
      'NULL for',
      'two owners',
      'two owners',
      'on no list note',
      'on no list note',
      '128 levels note',
      'be an object',
      'client is NULL',
    ]);
    expect(new Set(endings.map(({ outcome }) => outcome))).toEqual(new Set(['BAD_CALL']));
    expect(requests).toEqual([]);
  });

  test.for([200, 409])('is sent whole or not at all if any allocation fails, with the status %i', async (status) => {
    const input = valueToJson({ text: 'a\nb', list: [1.5, null, true, {}], bytes: Uint8Array.of(1), $: NaN });
    const { address, requests } = await mock(answerOf(status, `{"message":"no","result":${input}}`));
    const endings = await driver.endings(address, 'put', { input, starve: 'yes' });
    const starved = endings.filter(({ outcome }) => outcome === 'NO_MEMORY');
    const others = endings.filter((ending) => !starved.includes(ending));
    const whole = status === 200 ? { outcome: 'OK', result: jsonToValue(input) } : { outcome: 'DECLINED' };
    expect(others).toMatchObject(others.map(() => whole));
    expect(others).toContain(endings.at(-1));
    expect(new Set(starved.map(({ mayHaveBeenDone }) => mayHaveBeenDone))).toEqual(new Set([false, true]));
    expect(starved.filter(({ mayHaveBeenDone }) => mayHaveBeenDone)).toHaveLength(requests.length - others.length);
    expect(new Set(requests.map((request) => request.split('\r\n').at(-1)))).toEqual(new Set([input]));
  });

  test('to a closed port was certainly not done', async () => {
    const ending = await driver.call(`http://127.0.0.1:${await freePort()}`, 'put');
    expect(ending).toMatchObject({ outcome: 'UNREACHABLE', mayHaveBeenDone: false, status: 0 });
    expect(ending.message).toMatch(/^http:\/\/127\.0\.0\.1:\d+ does not answer: Connection refused$/u);
  });

  test('that is large hears an early refusal, and survives a reset', async () => {
    const large = { input: '{}', padding: 12_000_000 };
    const refusal = answerOf(413, { message: 'Too large.', declined: 'tooLarge' });
    expect(await endingWith((socket) => socket.write(refusal), large)).toMatchObject({ declined: 'tooLarge' });
    expect(await endingWith((socket) => socket.resetAndDestroy(), large)).toMatchObject({ outcome: 'NO_ANSWER' });
  });
});

describe.skipIf(!hasCompilers)('an answer (needs a C compiler)', () => {
  const byteByByte = (text: string) => (socket: Socket) => {
    if (text !== '') socket.write(text[0]!, () => setImmediate(byteByByte(text.slice(1)), socket));
  };

  test.for<[string, Answer]>([
    ['in chunks', `${chunked}Trailer: 1\r\n\r\n`],
    ['up to the end of the connection', 'HTTP/1.0 200\n\n{"result":[7]}'],
    ['after an interim one', `HTTP/1.1 102 Processing\r\n\r\n${done}`],
    ['byte by byte, on a connection that stays', byteByByte(done)],
    ['in chunks, byte by byte', byteByByte(chunked)],
  ])('is read %s', async ([, answer]) => {
    expect(await endingWith(answer)).toMatchObject({ outcome: 'OK', result: [7] });
  });

  test.for([done, chunked])(
    'that is cut anywhere leaves the outcome open, and is not asked again: %j',
    async (whole) => {
      const cuts = Array.from(whole, (_, length) => whole.slice(0, length));
      const { address, requests } = await mock(...cuts);
      const endings = await driver.endings(address, 'put', { times: cuts.length });
      expect(endings).toMatchObject(cuts.map(() => ({ outcome: 'NO_ANSWER', mayHaveBeenDone: true })));
      expect(requests).toHaveLength(cuts.length);
    },
  );

  test.for([
    'SSH-2.0-Other\r\n',
    'HTTP/1.1 20 OK\r\n\r\n',
    'HTTP/1.1 2000 OK\r\n\r\n',
    'HTTP/1.1 200 OK\r\nno colon\r\n\r\n',
    'HTTP/1.1 200 OK\r\nA: \0\r\n\r\n',
    'HTTP/1.1 200 OK\r\nContent-Length: -1\r\n\r\n',
    'HTTP/1.1 200 OK\r\nTransfer-Encoding: gzip\r\n\r\n',
    'HTTP/1.1 204 No Content\r\n\r\n',
    answerOf(200, { result: 1 }, 'Content-Length: 12'),
    answerOf(200, { result: 1 }, 'Transfer-Encoding: chunked'),
    ...['x\r\n', '-1\r\n', '\r\n', '1\r\n{}\r\n0\r\n\r\n'].map((chunks) => chunkedHead + chunks),
    ...['', '<html>', '[]', '{}', '{"result":', '{"result":{"$bytes":"x"}}'].map((body) => answerOf(200, body)),
  ])('that is malformed is no result: %j', async (answer) => {
    expect(await endingWith(answer)).toMatchObject({ outcome: 'BAD_ANSWER', mayHaveBeenDone: true, result: undefined });
  });

  test.for([
    ['a header', 'HTTP/1.1 200 OK\r\nA: ', 'a', 'not as the API'],
    ['headers', 'HTTP/1.1 200 OK\r\n', 'A: 1\r\n', 'not as the API'],
    ['interim answers', '', 'HTTP/1.1 100 Continue\r\n\r\n', 'not as the API'],
    ['the size of a chunk', chunkedHead, '0', 'not as the API'],
    ['a body', 'HTTP/1.1 200 OK\r\n\r\n', ' ', 'more than 4194304 bytes'],
    ['chunks', chunkedHead, `400\r\n${' '.repeat(1_024)}\r\n`, 'more than 4194304 bytes'],
    ['a chunk', `${chunkedHead}1${'0'.repeat(16)}\r\n`, ' ', 'more than 4194304 bytes'],
    ['a length', `HTTP/1.1 200 OK\r\nContent-Length: ${2n ** 64n + 2n}\r\n\r\n{}`, ' ', 'more than 4194304 bytes'],
  ] as const)('is given up if it has %s without end', async ([, start, repeated, words]) => {
    const more = repeated.repeat(Math.ceil(65_536 / repeated.length));
    const pour = (socket: Socket): boolean => socket.write(more, (error) => error ?? pour(socket));
    const ending = await endingWith((socket) => socket.write(start, () => pour(socket)));
    expect(ending).toMatchObject({ outcome: 'BAD_ANSWER', message: expect.stringContaining(words) });
  });

  test('may have exactly as many bytes as the limit', async () => {
    expect((await endingWith(chunked, { bytesMax: 14 })).outcome).toBe('OK');
    expect((await endingWith(chunked, { bytesMax: 13 })).outcome).toBe('BAD_ANSWER');
  });

  test.for(['silent', 'dripping'])('that is %s ends with the time-out', async (kind) => {
    const drip = (socket: Socket): void => {
      socket.write(`${chunkedHead}ffff\r\n`);
      const timer = setInterval(() => socket.write(' '), 10);
      onTestFinished(() => clearInterval(timer));
    };
    const ending = await endingWith(kind === 'silent' ? () => {} : drip, { timeoutMs: 300 });
    expect(ending.message).toContain('no response within 300 ms');
    // On a busy machine the time may be over before the connection is there.
    expect(ending.outcome).toBe(ending.mayHaveBeenDone ? 'NO_ANSWER' : 'UNREACHABLE');
  });

  test.for([
    [401, {}, 'UNAUTHORIZED', false],
    [409, { declined: 'notFinal' }, 'DECLINED', false],
    [409, { code: 'LATER_VERSION' }, 'REFUSED', false],
    [400, { declined: 'badInput', field: 'entries[2].key' }, 'REFUSED', false],
    [429, { code: 'RATE_LIMITED' }, 'TRY_LATER', false],
    [409, { code: 'QUOTA_EXCEEDED' }, 'TRY_LATER', false],
    [503, { code: 'BACKPRESSURE' }, 'TRY_LATER', false],
    [500, { code: 'RATE_LIMITED' }, 'REFUSED', true],
    [503, { declined: 'nodeStopped' }, 'REFUSED', true],
    [504, { declined: 'outcomeUnknown' }, 'OUTCOME_UNKNOWN', true],
    [504, {}, 'OUTCOME_UNKNOWN', true],
    [307, {}, 'REFUSED', false],
  ] as const)('of status %i with %j is %s', async ([status, problem, outcome, mayHaveBeenDone]) => {
    const { address, requests } = await mock(answerOf(status, { ...problem, message: 'No.' }, 'Location: /other'));
    const texts = { code: '', declined: '', field: '', ...problem, message: `${address} refused: No.` };
    expect(await driver.call(address, 'put')).toEqual({ ...texts, outcome, status, mayHaveBeenDone, retryAfterMs: -1 });
    expect(requests).toHaveLength(1);
  });

  test('of a failed probe names the checks, and that of a proxy its status', async () => {
    const checks = ['disk', 'steps', 'peers'].map((name) => ({ name, passes: name === 'steps' }));
    const unwell = { outcome: 'UNWELL', message: expect.stringMatching(/ fails the checks: disk, peers$/u) };
    expect(await endingWith(answerOf(503, { checks }))).toMatchObject(unwell);
    const foreign = { outcome: 'REFUSED', message: expect.stringMatching(/ it answered with status 409$/u) };
    expect(await endingWith(answerOf(409, '<html>'))).toMatchObject(foreign);
  });

  test('gets neither the token nor a control character into the error, and is cut between characters', async () => {
    const words = `secret\u001B[2J\n\0\u009B\u202E${'€'.repeat(1_000)}`;
    const problem = { message: words, code: words, declined: words, field: words };
    const { message, code, declined, field } = await endingWith(answerOf(400, problem), { token: 'secret' });
    for (const text of [message, code, declined, field]) expect(text).toMatch(/\[token\]\uFFFD\[2J\uFFFD{4}€+$/u);
  });

  const busy = (seconds: number | string, code = 'RATE_LIMITED'): string =>
    answerOf(429, { message: 'Slower.', code }, `Retry-After: ${seconds}`);

  test.for<[string, Answer[], Settings, string, number]>([
    ['is obeyed', [busy(0), busy(0), done], {}, 'OK', 3],
    ['is obeyed three times', [busy(0)], {}, 'TRY_LATER', 4],
    ['counts against one limit', [busy(1)], { waitMsMax: 1_500 }, 'TRY_LATER', 2],
    ['is not obeyed beyond the limit', [busy(31)], {}, 'TRY_LATER', 1],
    ['is not obeyed if it is huge', [busy('9'.repeat(30))], {}, 'TRY_LATER', 1],
    ['is not obeyed with a limit of 0', [busy(0)], { waitMsMax: 0 }, 'TRY_LATER', 1],
    ['is not obeyed without a known code', [busy(0, 'OTHER')], {}, 'REFUSED', 1],
  ])('with Retry-After %s', async ([, answers, settings, outcome, count]) => {
    const { address, requests } = await mock(...answers);
    expect((await driver.call(address, 'put', settings)).outcome).toBe(outcome);
    expect(requests).toEqual(Array.from({ length: count }, () => requests[0]));
  });
});
