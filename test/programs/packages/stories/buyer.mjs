// It repeats a payment that has failed, although that may have taken effect.
import { setTimeout as sleep } from 'node:timers/promises';

const url = 'http://api/payments';
const headers = { 'content-type': 'application/json', authorization: 'Bearer hidden-header' };
const pay = (item) => fetch(url, { method: 'POST', headers, body: JSON.stringify({ item, token: 'hidden-field' }) });

for (const item of ['tea', 'book', 'pen']) {
  await sleep(1_000);
  while (!(await pay(item)).ok) await sleep(500);
}

const items = await (await fetch(url)).json();
const twice = items.find((item, index) => items.indexOf(item) < index);
if (twice !== undefined) throw new Error(`"${twice}" was charged twice`);
