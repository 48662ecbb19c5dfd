/**
 * Reads the table that it is given, and prints how many mebibytes were resident at most beside the file and the code.
 */
import { readFileSync } from 'node:fs';
import { parseCsv } from '../../src/ml/data/csv-file.ts';

const small = new TextEncoder().encode('x,label\n1,a\n2,b\n');
parseCsv({ name: 'small.csv', bytes: small }, {}, (bytes) => bytes);
const bytes = new Uint8Array(readFileSync(process.argv[2]!));
const before = process.memoryUsage.rss();
const { labels } = parseCsv({ name: 'table.csv', bytes }, {}, (packed) => packed);
const most = process.resourceUsage().maxRSS * 1_024;
if (labels.length === 0) throw new Error('no rows were read');
process.stdout.write(`${((most - before) / 1_048_576).toFixed(1)}\n`);
