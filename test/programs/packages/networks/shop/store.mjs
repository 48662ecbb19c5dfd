// Keeps orders with express, and answers when an order is on the disk.
import { appendFileSync, readFileSync } from 'node:fs';
import express from 'express';

appendFileSync('orders', '\n');
const orders = new Set(readFileSync('orders', 'utf8').match(/buyer-\d+:\d+(?=;)/gu));

express()
  .use(express.json())
  .post('/orders', ({ body }, response) => {
    if (!orders.has(body.order)) appendFileSync('orders', `${body.order};\n`, { flush: true });
    orders.add(body.order);
    response.status(201).json(body);
  })
  .get('/orders', (_, response) => response.json([...orders]))
  .listen(8080);
