// Publishes the numbers 1, 2, 3 and so on with QoS 2, which promises to deliver each exactly once.
import mqtt from 'mqtt';

const { SERVER = 'server-00', PORT = 1883 } = process.env;
const client = mqtt.connect(`mqtt://${SERVER}:${PORT}`, { clientId: 'publisher', clean: false });
client.on('error', ({ message }) => console.error(message));

let number = 0;
setInterval(() => client.publish('numbers', String((number += 1)), { qos: 2 }), 100);
