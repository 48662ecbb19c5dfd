/**
 * The operations of a peer as commands. Arguments and flags have the names of the input fields, apart from the three
 * flags that make `consentColumns`, and a test compares them with the schemas. The schemas themselves are not imported,
 * because they would slow down every command.
 */

/** `<n>` is a number. `<file>` is read and sent as bytes, except that `--out` receives the bytes of the result. */
export type Flag = readonly [usage: string, about: string, choices?: readonly string[]];
export type Verb = readonly [
  operation: string,
  usage: string,
  about: string,
  exampleWords?: string,
  flags?: readonly Flag[],
];

const miner: Flag = ['--miner <name>', 'the miner of a go-p2p node'];

export const areas: readonly (readonly [area: string, about: string, verbs: readonly Verb[]])[] = [
  [
    '',
    '',
    [
      [
        'node.status',
        'status',
        "show this peer's invitation and fingerprint",
        '',
        [['--after <n>', 'wait for a change after this version']],
      ],
      ['peers.list', 'list', 'list the known peers, and strangers that ask to connect'],
      [
        'peers.ping',
        'ping <peer>',
        'measure the round trip to a peer that has authorised this one',
        'bob',
        [
          ['--generation <n>', 'format of the UEPS packet, 1 or 2'],
          ['--threat-score <n>', 'threat score of the packet'],
        ],
      ],
      ['peers.nearest', 'nearest', 'list the nearest peers', '--count 3', [['--count <n>', 'number of peers']]],
      [
        'peers.locate',
        'locate <peer>',
        'set the distance of a peer',
        'bob --hops 3 --km 120',
        [
          ['--hops <n>', 'routers on the way'],
          ['--km <n>', 'distance in kilometres'],
        ],
      ],
      ['peers.disconnect', 'disconnect [peer]', 'close the sessions with one peer, or with all', 'bob'],
      ['peers.remove', 'remove <peer>', 'forget a peer and its key', 'bob'],
    ],
  ],
  [
    'key-exchange',
    'connect to a stranger, or accept one',
    [
      [
        'keyExchange.start',
        'start [invitation]',
        'dial a peer, and check its key',
        'INVITATION --peer alice',
        [
          ['--peer <name>', 'your name for the peer'],
          ['--address <address>', 'its address, instead of an invitation'],
          ['--key <hex>', 'its public key, instead of an invitation'],
        ],
      ],
      [
        'keyExchange.accept',
        'accept <peer>',
        'accept a stranger by its fingerprint or key, or rename a peer',
        'FINGERPRINT --name bob',
        [
          ['--name <name>', 'your name for the peer'],
          ['--address <address>', 'where to dial it'],
        ],
      ],
    ],
  ],
  [
    'chat',
    'chat from a script; "orrery chat" is interactive',
    [
      ['chat.start', 'start <peers...>', 'start a chat with a peer or a group', 'bob carol'],
      ['chat.send', 'send <chat> <text>', 'send a message; "-" reads it from standard input', 'CHAT hello'],
      [
        'chat.receive',
        'receive [chat]',
        'list the chats, and take their new messages',
        '',
        [['--after <n>', 'erase the messages up to this index, and keep the ones shown']],
      ],
      [
        'chat.history',
        'history',
        'show the latest messages, sent and received',
        '',
        [['--after <n>', 'only the lines after this one']],
      ],
      ['chat.close', 'close <chat>', 'close a chat, and erase its keys and messages', 'CHAT'],
    ],
  ],
  [
    'encryption',
    'choose the handshake and the mode of chats',
    [
      ['encryption.get', 'get', 'show the handshake and the mode'],
      [
        'encryption.set',
        'set',
        'change the handshake or the mode',
        '--mode symmetric',
        [
          ['--handshake <name>', 'handshake of sessions', ['hardened', 'compatible']],
          ['--mode <name>', 'encryption of new chats', ['ratchet', 'symmetric', 'rsa', 'none']],
        ],
      ],
    ],
  ],
  [
    'proxy',
    'dial through SOCKS5 or Tor',
    [
      ['proxy.get', 'get', 'show the proxy and its failures'],
      [
        'proxy.set',
        'set <url>',
        'set the proxy, or turn it "off"; "-" reads it from standard input',
        'socks5://127.0.0.1:9050',
      ],
    ],
  ],
  [
    'dataset',
    'hand out training data',
    [
      [
        'dataset.distribute',
        'distribute [peers...]',
        'split a data set among the named peers, which see its rows',
        'bob --csv iris.csv --label species',
        [
          ['--csv <file>', 'the data set (default: built-in digits)'],
          ['--label <column>', 'the column to predict'],
          ['--ignore <columns...>', 'columns to leave out'],
          ['--categories <columns...>', 'columns whose numbers are names of categories'],
          ['--person <column>', 'the column that names the person of each row, or off'],
          ['--means-yes <column=answer...>', 'answers with which a person consents'],
          ['--means-no <column=answer...>', 'answers with which a person does not consent'],
          ['--ignore-column <names...>', 'columns that say nothing about consent, so that they leave out nobody'],
          ['--consent-date <day>', 'the day by which the dates of consents are judged (default: today)'],
          ['--missing <action>', 'what happens to rows with a missing value', ['skip', 'refuse']],
          ['--decimal <mark>', 'the decimal mark', ['point', 'comma']],
          ['--samples <n>', 'number of built-in digits'],
          ['--workers <n>', 'maximum number of peers that get a shard'],
          ['--seed <n>', 'seed of the split'],
        ],
      ],
    ],
  ],
  [
    'training',
    'train a model with peers',
    [
      [
        'training.start',
        'start',
        'train on the distributed data set',
        '--rounds 20',
        [
          ['--rounds <n>', 'number of rounds'],
          ['--model <name>', 'softmax, mlp, cnn, an installed model, or trainer'],
          ['--layers <layers...>', 'a model of these layers, such as "dense 32" relu "dense 10"'],
          ['--loss <name>', 'their loss'],
          ['--hidden <n>', 'units of the hidden layer; 0 is softmax regression'],
          ['--epochs <n>', 'local epochs in a round'],
          ['--batch <n>', 'batch size'],
          ['--rate <n>', 'learning rate'],
          ['--timeout-seconds <n>', 'how long a round waits for a worker'],
          ['--fresh', 'start from a new model'],
        ],
      ],
      ['training.status', 'status', 'show the state and the curve'],
      ['training.stop', 'stop', 'stop the training, and keep the model'],
    ],
  ],
  [
    'gradient',
    'contribute a gradient from another program',
    [
      [
        'gradient.submit',
        'submit',
        'submit a gradient for the current model',
        '--safetensors gradient.safetensors',
        [
          ['--safetensors <file>', 'the gradient, with the tensors of the model'],
          ['--gradient <json>', 'the gradient as a JSON array; "-" reads it from standard input'],
          ['--samples <n>', 'number of samples behind it'],
          ['--rate <n>', 'learning rate'],
        ],
      ],
    ],
  ],
  [
    'model',
    'fetch the trained model',
    [
      [
        'model.get',
        'get',
        'describe or save the current model',
        '--out model.safetensors',
        [['--out <file>', 'write it as safetensors']],
      ],
    ],
  ],
  [
    'work',
    'control the work of this and other peers',
    [
      [
        'work.authorize',
        'authorize <peer>',
        'let a peer train on this node and control its work',
        'alice',
        [['--no-allowed', 'withdraw the permission']],
      ],
      ['work.status', 'status', "show this node's work, bundles, installations and log"],
      [
        'work.start',
        'start [peer]',
        'let a peer, or this node, take work',
        'bob',
        [
          ['--miner <type>', 'the type of miner that a go-p2p node starts'],
          ['--profile <id>', 'a profile that it has stored'],
          ['--config <text>', "the miner's configuration as a JSON object, instead of a profile"],
        ],
      ],
      ['work.stop', 'stop [peer]', 'make a peer, or this node, refuse work', 'bob', [miner]],
      [
        'work.pause',
        'pause <peer>',
        'pause the work of a peer',
        'bob --seconds 60',
        [['--seconds <n>', 'length of the pause']],
      ],
      ['work.logs', 'logs <peer>', "show the end of a peer's log", 'bob', [['--lines <n>', 'number of lines'], miner]],
      ['work.stats', 'stats [peers...]', 'ask many peers for their statistics at once'],
      ['work.note', 'note <peer> <text>', "add a line to a peer's log", 'bob thanks'],
    ],
  ],
  [
    'bundle',
    'exchange sealed archives, and install their code',
    [
      [
        'bundle.send',
        'send <peer> <name>',
        'send a tar archive',
        'bob notes --tar notes.tar',
        [['--tar <file>', 'the archive']],
      ],
      [
        'bundle.get',
        'get <peer> <name>',
        'save a received bundle',
        'alice notes --out notes.tar',
        [['--out <file>', 'write it as tar']],
      ],
      [
        'bundle.install',
        'install [digest]',
        'let trainings run the code of the bundle with this digest',
        'DIGEST --trainer "python3 train.py"',
        [
          ['--trainer <command>', 'run this command among its files, as the model "trainer"'],
          ['--model <path>', 'use this TypeScript file in it, as the model with the name of the file'],
          ['--tar <file>', 'your own archive, instead of a received bundle'],
        ],
      ],
      ['bundle.uninstall', 'uninstall <model>', 'withdraw an installation, by its model or its digest', 'trainer'],
      ['bundle.remove', 'remove <peer> <name>', 'remove a received bundle', 'alice notes'],
    ],
  ],
];
