// Places thirty orders with undici, each until it is confirmed, and then asks which the store has.
import { hostname } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { fetch } from 'undici';
import { report } from '../../report.mjs';

async function ask(options) {
  for (;;) {
    await sleep(500);
    try {
      const response = await fetch('http://gateway-00/orders', { ...options, signal: AbortSignal.timeout(2_000) });
      const answer = await response.json();
      if (response.ok) return answer;
      console.log('refused:', answer.code);
    } catch (error) {
      console.log('failed:', error.cause?.code ?? error.name);
    }
  }
}

for (let number = 0; number < 30; number += 1) {
  const body = JSON.stringify({ order: `${hostname()}:${number}` });
  await ask({ method: 'POST', headers: { 'content-type': 'application/json' }, body });
}
report('result', { count: (await ask()).filter((order) => order.startsWith(hostname())).length });
