// Local time and locales, in the zones that the program sets itself.
const texts = [
  '2021-03-28',
  '2021-03-28T02:30',
  '2021-10-31T02:30:00.5',
  '2021-03-28T02:30Z',
  '2021-03-28T02:30-03:30',
  '2021-03-28 02:30',
  'March 7, 2021',
  '3/7/2021 1:05 PM',
  '7 Dec 2021 10:00 EST',
  'Jul 4 1980 10:00 (noon)',
  'Sun Mar 28 2021 03:30:00 GMT+0200 (Summer)',
  '2021-3-7',
  '2021-03-28 02:30 +0100',
  'never',
  '',
];
for (const zone of ['UTC', 'Europe/Berlin', 'America/St_Johns']) {
  process.env.TZ = zone;
  for (const text of texts) console.log(zone, text, String(new Date(text)), Date.parse(text));
  const date = new Date(2021, 2, 14, 2, 30);
  console.log(date, date.getDay(), date.getHours(), date.getYear(), date.getTimezoneOffset(), date.toTimeString());
  console.log(date.setMonth(10, 7), date.setHours(1, 30), date.setDate(40), date.toDateString(), new Date(date));
  console.log(new Date(Number.NaN).setFullYear(2000), new Date(Number.NaN).getHours(), new Date({ valueOf: () => 5 }));
  console.log(
    date.toLocaleString(),
    date.toLocaleDateString('de'),
    date.toLocaleTimeString('xx', { timeZone: 'Asia/Tokyo' }),
  );
  console.log(
    Intl.DateTimeFormat().resolvedOptions().timeZone,
    new Intl.DateTimeFormat([], { timeStyle: 'long' }).format(date),
  );
}
console.log(
  (1234.5).toLocaleString(),
  [10_000n].toLocaleString('de'),
  'ä'.localeCompare('z'),
  'ä'.localeCompare('z', 'sv'),
);
console.log(
  'I'.toLocaleLowerCase(),
  new Intl.Collator() instanceof Intl.Collator,
  new Intl.ListFormat().format(['a', 'b']),
);
console.log(new (class Day extends Date {})(0) instanceof Date, new Date(0).constructor === Date, typeof Date());

const cells = new Int32Array(new SharedArrayBuffer(4));
const before = performance.now();
console.log(Atomics.wait(cells, 0, 1), Atomics.wait(cells, 0, 0, 5), performance.now() - before > 4);
const empty = new Response(Uint8Array.of(0, 97, 115, 109, 1, 0, 0, 0), {
  headers: { 'content-type': 'application/wasm' },
});
console.log(Object.keys(await WebAssembly.instantiateStreaming(empty)).sort());
