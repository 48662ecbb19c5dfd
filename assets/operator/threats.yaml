# yaml-language-server: $schema=threats.schema.json
# Threat, control and tests: by STRIDE for each trust boundary, and by LINDDUN for personal data. docs/reference/threats.md is generated from it.
format: 1
methods:
  STRIDE: [spoofing, tampering, repudiation, information disclosure, denial of service, elevation of privilege]
  LINDDUN: [linking, identifying, non-repudiation, detecting, data disclosure, unawareness, non-compliance]
boundaries:
  - name: Peer link
    about: Connections between nodes. The network and any peer may be hostile.
    method: STRIDE
    threats:
      - id: link-stranger
        category: spoofing
        threat: A stranger poses as a node, or a peer gives a false address for another.
        control: Noise authenticates both ends, and a closed network admits only keys of the roster. An address counts only if its node signed it.
        remaining: A stolen key is accepted until every node has a new roster.
        tests:
          test/live/node/transport/connection-gater.test.ts: [is shut for keys that are not in the roster]
          test/live/node/transport/liars.test.ts: [believes nobody about where others are]
      - id: link-stolen-signer
        category: spoofing
        threat: A thief votes with a validator's key, or signs rosters and trainings with the registrar's key.
        control: The wallet that owns the stake replaces a vote key. A recovery key, kept off the network, replaces the registrar's key, and overrides all that the old key has signed.
        remaining: Both must be prepared. The old key counts until the next election, or until a node has the new roster, and its thief can cost a share of the stake, and the seat for `unbondingBlocks`.
        tests:
          test/protocols/chain/ledger/vote-keys.test.ts: ['each key answers for its own epochs alone, and a key that never had a seat for none']
          test/live/service/membership/registrar-key.long.test.ts: ['a thief that runs the registrar loses the network, and what it has signed can be taken back']
      - id: link-open-identity
        category: spoofing
        threat: In an open network, a stranger poses as another node, or sends what only validators may.
        control: A stranger's id and role follow from the key of its handshake. Each role lists the messages that it takes from strangers.
        tests:
          test/live/node/open/strangers.test.ts: ['knows a stranger by its key, and not by the id that it claims', turns away a stranger %s]
          test/apps/chain/cli/open-chain.long.test.ts: ['a validator serves strangers as clients only, and the journals of both fold']
      - id: link-open-genesis
        category: tampering
        threat: A changed genesis file gives a stranger other rules, or makes it load code or read files.
        control: The chain's digest is computed again from the file. No value that is taken from it can be a path.
        remaining: The stranger must learn the true digest elsewhere. It does not cover the founders' node keys or the default stake.
        tests:
          test/apps/market/cli/joining.test.ts: ['refuses a genesis that was changed, or that names code or other roles']
      - id: link-open-blobs
        category: information disclosure
        threat: A stranger requests a blob whose hash it has read on the ledger.
        control: A stranger gets only blobs that a message to it has named.
        remaining: The addresses of all nodes are public.
        tests:
          test/live/node/open/strangers.test.ts: [gives a stranger only the blobs that were named to it]
      - id: link-open-crowd
        category: denial of service
        threat: Strangers with many keys take a node's places and time, or fill Kademlia's tables.
        control: Strangers have places, dials, memory and a rate apart from the roster. Kademlia routes only through the roster, and stores no values.
        remaining: Strangers can starve each other and fill the link of a relay.
        tests:
          test/live/node/open/strangers.test.ts:
            - lets a crowd from one network displace only its own
            - hears the roster's nodes after strangers have used up their work
            - answers Kademlia's FIND_NODE, and no request about values
          test/live/node/open/memory.test.ts: ['evicts only the stranger that holds too much in %s']
      - id: link-peer-discovery
        category: spoofing
        threat: A stranger or a seed gives a false address for the key of a peer.
        control: A seed keeps an address only with a proof of the key. A contact changes only after the handshake has proved its key there.
        remaining: Seeds can hide a peer, and see who looks for whom. Anyone with a peer's public key can learn its address.
        tests:
          test/actors/peers/discovery.test.ts:
            - keeps only what the holder of a key has proved, for three minutes
            - takes one plain address from each seed, and a false one changes no contact
      - id: link-open-address
        category: spoofing
        threat: A stranger announces an address of a node's machine or private network, so that the node connects to it.
        control: Such an address is dialed only if the stranger was met in its range. Names are resolved before they are judged.
        remaining: A stranger can name any public address, and any of its own range. A proxy resolves names unchecked.
        tests:
          test/live/node/open/announced.test.ts: ['opens sockets only where a stranger was met, or to public addresses']
      - id: link-invitation
        category: spoofing
        threat: Somebody joins with a used, expired or withdrawn invitation, or returns after a removal.
        control: The registrar signs one key for an invitation. The keys of open invitations and of removed nodes get no link, and those of other invitations no connection.
        remaining: The thief of an unused invitation can join in the site's place. The site is then refused, and can report it.
        tests:
          test/live/service/membership/joining.long.test.ts:
            - an invitation admits one key, until it expires or is withdrawn, and joining can be repeated
            - the key of an invitation gets no roster, and no connection once it is used, withdrawn or expired
            - running nodes admit an unforeseen site and cut off a removed one, and a node that was down catches up
      - id: link-submitted-code
        category: elevation of privilege
        threat: A submitted training makes a site run a command, import a module or read a file.
        control: A site declines a training that names anything but what its owner has listed under `trainer`.
        remaining: The installed trainer gets the coordinator's weights and configuration.
        tests:
          test/apps/learning/trainings/installed-code.test.ts: ['a site declines, and imports nothing: %s']
          test/apps/learning/trainings/summary.test.ts: ['an aggregator with %s judges a plan that imports %s']
          test/apps/learning/trainings/trainings.test.ts: [a list can neither read nor place other files beside a model]
      - id: link-own-roles
        category: elevation of privilege
        threat: A coordinator's own role reads a site's rows, or its file is changed after the owner has read it.
        control: A site loads only code whose digest its policy names. Each job on rows passes the policy and the budget before the role gets its result.
        remaining: Orrery is no sandbox, so approved code that imports Node's modules can read the site's files.
        tests:
          test/live/own-roles/sites.long.test.ts: [approved code cannot load a file that the digest lacks]
          test/apps/learning/code-review.test.ts:
            ['the digest is the same in another folder, and changes with every file of the code']
      - id: link-trainings
        category: tampering
        threat: A peer brings a forged or earlier list of trainings, another model, or the messages of another training.
        control: The registrar signs the list, which has the digest of each file. Connections and signatures name their training.
        remaining: Every member can fetch every model, also of a training that it declined.
        tests:
          test/apps/learning/trainings/trainings.test.ts:
            - 'judges the list of a peer: %s'
            - connections and signatures of one training do not count in another
            - a transfer goes on where it broke, and wrong bytes get no name
      - id: link-roster
        category: tampering
        threat: A peer or a file brings a forged, foreign or earlier roster.
        control: A signed roster needs the registrar's key and a higher version, and a peer's must keep every removal.
        remaining: The registrar can admit anyone. A node that reaches only removed peers does not learn of their removal.
        tests:
          test/live/service/membership/membership.test.ts: ['refuses the roster of a peer: %s', 'refuses a file: %s']
      - id: piece-forged
        category: tampering
        threat: A node of a tunnel, mixnet or mesh forges, repeats or replays the pieces of a carried message.
        control: The sender signs each piece, with its number and a fresh token of each end. Few early pieces are kept.
        remaining: A carrier can drop or delay pieces. A tunnel's server can read those that it forwards between clients.
        tests:
          test/host/carriage/carriage.test.ts:
            - lost, repeated and forged pieces are counted exactly
            - across crashes, aborts and replays of all earlier pieces, nothing arrives twice or out of order
      - id: link-changed-bytes
        category: tampering
        threat: The network changes a frame, or a peer serves other bytes for a blob.
        control: Noise authenticates every byte, and a blob must have the SHA-256 that names it.
        tests:
          test/assets/operator/controls.long.test.ts: [a frame that is changed on the wire ends its connection and never arrives]
          test/live/node/transport/liars.test.ts: ['takes no bytes under the name of others, and asks the next peer']
      - id: link-equivocation
        category: repudiation
        threat: A worker or a validator tells two stories, and denies it.
        control: Claims and votes are signed. Two that conflict are a proof, which removes the worker or slashes the validator.
        remaining: Aggregators are trusted. Raft tolerates no Byzantine member.
        tests:
          test/actors/learning/committee-equivocation.test.ts:
            - a worker that claims another digest than it sent is proved and removed, seed %d
          test/actors/chain/adversaries.test.ts: ['the %s is convicted by two of its votes, and slashed']
      - id: link-eavesdropping
        category: information disclosure
        threat: An observer reads frames, or a peer fetches a blob that was not sent to it.
        control: Noise encrypts every connection. A node serves a blob only to a peer to which a message has named it. One with a vault also makes a peer send the blobs that it names.
        remaining: An observer sees addresses, sizes and times. A node without a vault uses a blob that it holds for any peer that names it.
        tests:
          test/assets/operator/controls.long.test.ts: ['an observer of the wire sees the size of a frame, and not its text']
          test/live/node/transport/blob-rights.test.ts:
            - serves a blob to the receiver of a message that names it, and to no other member
            - makes a peer that names a private blob send it, unless the two have exchanged it
          test/live/node/site-blobs.long.test.ts:
            - an aggregator that knows every hash gets the masked update of a site, but not its rows or its update
      - id: link-buffers
        category: denial of service
        threat: A member, guest or stranger fills a node's memory with an unfinished frame, unread streams or a relayed connection.
        control: Every connection has limits for its handshake, the length of a frame and the sum of its buffers. A relay makes a sender wait for its receiver.
        remaining: Each key of the roster may hold 64 MiB.
        tests:
          test/live/node/transport/buffers.test.ts:
            - may send a frame as long as a window, and is cut off at the header of a longer one
            - cuts off a member that leaves more and more reset streams behind a frame that waits
            - ends a handshake that is longer than any honest one
            - a relay takes no more from a sender than its windows hold while the receiver does not read
      - id: link-flood
        category: denial of service
        threat: A flood of connections, streams or large messages exhausts a node.
        control: Rates for each address and peer, and limits on sizes. Refusals are counted, and only a few are journalled.
        remaining: A flood that fills the link itself must be stopped before the machine.
        tests:
          test/live/node/transport/connection-gater.test.ts:
            - lets only so many connections in from one address, and from one peer
            - cuts off a peer that opens streams without end
          test/live/node/host/hostile-input.test.ts: ['strangers who knock without end do not fill the disk, and are all counted']
          test/live/node/transport/hostile.long.test.ts: ['serves honest peers, old and new, and keeps its memory']
          test/simulator/faults/floods.test.ts: ['leave honest peers 95 % of their service, and less than half without the guard']
          test/live/node/flooded-listeners.long.test.ts:
            - '%s under %s answers 19 in 20 questions of connected and of dialling clients'
      - id: link-beyond-role
        category: elevation of privilege
        threat: An admitted peer commands another, or claims more weight than it has.
        control: A peer works only for contacts that its owner authorised. An update counts with the weight that was assigned.
        tests:
          test/protocols/peers/requests/requests.test.ts:
            - a contact can do nothing before it is authorised, after that is withdrawn, or after it was removed
          test/actors/learning/committee-refusals.test.ts: [updates that claim too much weight count with what was assigned]

  - name: Job payload and trainers
    about: Programs, data and results that pass between a job's owner and the node that computes it.
    method: STRIDE
    threats:
      - id: job-forged
        category: spoofing
        threat: A third party sends a bundle or a job's transaction in the name of another.
        control: A bundle opens only with its session's key. A transaction's signature covers all its fields and its chain.
        tests:
          test/protocols/peers/bundles/bundles.test.ts: ['opens only with its key, whole and unchanged']
          test/protocols/chain/ledger/transactions.test.ts: ['the signature and the id cover every field, and the signature covers the chain']
      - id: job-false-result
        category: tampering
        threat: A provider returns a result that it did not compute, or a trainer returns nonsense.
        control: A dispute finds the first wrong step, and the ledger slashes the provider. A trainer's malformed answer costs it one round.
        remaining: Audits are samples. A plausible poisoned update passes unless the scenario has a robust rule.
        tests:
          test/protocols/market/audits/disputes.test.ts: ['the referee runs the first wrong step, after a logarithmic number of rounds']
          test/compute/trainers.long.test.ts: ['death and nonsense are faults of one worker in one round, and are replayed']
      - id: job-spoiled-unaudited
        category: tampering
        threat: A provider spoils a model in a lease that is not audited.
        control: Under rules 2 its conviction in any job undoes its unaudited work in all open jobs, at its cost.
        remaining: A job that ends before the conviction stays spoiled.
        tests:
          test/protocols/market/audits/redo.test.ts: ['a running last lease is paid but settles nothing, and the convict cannot withdraw before']
      - id: job-self-dealing
        category: elevation of privilege
        threat: With ledger.turns, a validator posts jobs to its own provider to propose more blocks.
        control: Its share is capped at a multiple of its stake's, its jobs burn base fees, and it gains no voting power.
        remaining: Up to the cap, this pays if the block reward is high or the market is idle.
        tests:
          test/protocols/chain/ledger/turns.test.ts: ['shares follow the formula, and none exceeds its cap']
      - id: job-false-delivery
        category: tampering
        threat: The owner of a data product claims pay for a model that it has not delivered, or a requester takes one without paying.
        control: Models and pay are exchanged round by round. A delivered round costs its whole price. The ledger takes only the lease's own artifact, and ends a lease at its deadline. Under rules 4 auditors decide a disputed round, and an owner that withholds it loses its pay and stake.
        remaining: Before rules 4, or without auditors, an owner that withholds a model gains one round's price. Auditors see a disputed model, and convict an honest owner that they cannot reach. The owner is trusted to train as its artifact says.
        tests:
          test/protocols/market/data-leases/ledger.test.ts: [the hash of the last artifact settles a lease]
          test/protocols/market/data-leases/disputes.test.ts: ['in any history, only a conviction refunds a delivered round or takes stake']
          test/actors/market/leasing.test.ts:
            - a requester that misses its deadline pays the round, and still fetches it
            - a requester that cancels once it could have the model pays the whole round
      - id: job-repeated-post
        category: tampering
        threat: A post is repeated after a crash or a lost answer, and takes a second escrow.
        control: The requester saves each post under a name before it signs, and answers a repetition with the first job.
        remaining: A requester that is restored from a backup does not know the jobs that began and ended since.
        tests:
          test/actors/market/posts.test.ts: ['a post that is repeated around power cuts pays once, and its model outlasts the job']
      - id: job-denied-result
        category: repudiation
        threat: A provider replaces its result when it learns what is audited.
        control: It commits on the ledger first, and can reveal only what it committed to.
        tests:
          test/protocols/market/audits/audits.test.ts: ["a reveal must open the commitment, which must begin with the job's model"]
      - id: job-unchecked-audit
        category: tampering
        threat: An auditor confirms work without a check, or copies another's finding.
        control: Under rules 2, providers plant errors, findings are sealed, and a wrong one is fined.
        remaining: A provider can tip off a friend. Later panels, and chains of rules 1, have no plants.
        tests:
          test/protocols/market/audits/trials.test.ts:
            - an auditor that confirms a plant is fined, whether it concedes, disputes or falls silent
            - nothing is opened before all have sealed, and a copied seal cannot be opened
      - id: job-trainer-reads
        category: information disclosure
        threat: A trainer reads the keys and the environment of its node.
        control: null
        remaining: A trainer has no sandbox, and runs with all the rights of the node's user. Deploy only trainers that you trust.
        tests:
          test/assets/operator/controls.long.test.ts: [a trainer reads the files and the environment of the user who runs it]
      - id: job-endless
        category: denial of service
        threat: A program never ends, or a peer fills the disk with bundles.
        control: The VM charges gas before each effect. A trainer has a time limit. A peer stores 32 bundles of a limited size.
        remaining: Only the operating system limits a trainer's memory.
        tests:
          test/protocols/market/vm/machine.test.ts: [gas is charged before the effect]
          test/compute/trainers.long.test.ts: ['a trainer that hangs is ended, and --twice repeats its time-out without it']
          test/protocols/peers/bundles/bundles.test.ts: [a peer can store 32 bundles]
      - id: job-flower-state
        category: elevation of privilege
        threat: The plan, state or metrics of a Flower training make another node run code.
        control: They are read as plain data, never by pickle. A site loads only its client, and no code that the plan names.
        remaining: A site's metrics may make a strategy raise, which ends the training.
        tests:
          test/compute/flower/flower.test.ts: ["the adapter agrees with Flower's strategies, and names what has no effect"]
      - id: job-runs-code
        category: elevation of privilege
        threat: An archive writes outside its folder, or a run folder from elsewhere starts a command or executes its code.
        control: Archives with climbing paths, links or setuid bits are refused. The command of a stored run starts only with permission, or for a Flower run that this user made on this machine. Its role files and programs need permission too, unless the run was made here or they lie in the working folder.
        remaining: A scenario that you run yourself may name any code.
        tests:
          test/protocols/peers/bundles/bundles.test.ts: ['refuses with %s (%#)']
          test/compute/trainers.long.test.ts: ['a run folder with missing or damaged answers says so, and does not start its command']
          test/scenario/foreign-code.test.ts: ['no command executes the code of a foreign run without permission']
          test/scenario/projects.test.ts: ['a run is foreign once it is copied or edited, or names another folder']
      - id: job-bundle-runs
        category: elevation of privilege
        threat: A peer sends code to a worker, or replaces code that the worker's owner has read.
        control: A bundle runs only while the owner's installation names the digest of its files. No message of a peer installs one.
        remaining: Installed code has no sandbox, and every authorised peer can train with it.
        tests:
          test/protocols/peers/bundles/installing.test.ts:
            - a bundle runs only once it is installed, and the waiting training then goes on
            - neither version of a changed bundle runs until the owner installs the new digest
      - id: job-tested-program
        category: elevation of privilege
        threat: A Node program under test, or one of its packages, reaches the files or the network of the machine.
        control: Files and sockets are simulated, and threads, child processes and native addons are refused.
        remaining: That stops accidents, and is no sandbox. The program runs in Orrery's process, also from the bundle of a run folder that you trust.
        tests:
          test/programs/process/leaks.long.test.ts: ['calling every function of every module touches no real file or socket, and leaves no timer']

  - name: Package registry and release
    about: The way from the source to an installation, and the downloads of data sets and models.
    method: STRIDE
    threats:
      - id: release-false-publisher
        category: spoofing
        threat: Another party publishes a package as Orrery.
        control: '`orrery verify` accepts only a manifest that the key which you name has signed for this purpose.'
        remaining: You must get the publisher's key over a channel that you trust, and verify with an Orrery that you trust.
        tests:
          test/tools/release/verify.test.ts: ['a manifest is refused if it was edited, signed by another key or signed for another purpose']
      - id: release-planted-cache
        category: tampering
        threat: Another user of the machine plants code in Orrery's code cache, which lies in the temporary folder.
        control: An entry is used only if it belongs to this user, and no other user can write it.
        remaining: >-
          `orrery verify` does not read the cache, and Node's own compile cache lacks this check. On a shared machine, name a
          private folder in `NODE_COMPILE_CACHE`, or set `NODE_DISABLE_COMPILE_CACHE=1`.
        tests:
          test/platform/code-cache/loader.test.ts:
            - entries that are damaged, or that others could write, are made again
            - runs without a store where its folder cannot be made, or is open to others
      - id: release-changed-files
        category: tampering
        threat: Files of a release or of an installation are changed.
        control: The signed manifest has the SHA-256 of every file.
        remaining: Of installed dependencies it checks the versions, and not the files.
        tests:
          test/tools/release/verify.test.ts:
            - each changed, missing or added file of an installed package is named
            - a replaced tarball, a link in place of a file and a planted .npmrc are named
      - id: release-changed-download
        category: tampering
        threat: A registry or a mirror serves other bytes for a dependency, a data set or a model.
        control: The lock has the digest of every package. A download with another SHA-256 is deleted.
        remaining: A model's digest comes from the hub that serves it.
        tests:
          test/assets/operator/controls.test.ts: [the lock has a SHA-512 for every package of a registry]
          test/apps/learning/data/fetch-data.test.ts: [deletes wrong bytes and says so]
          test/apps/inference/language-models/hub.test.ts: [deletes a file whose digest is not the one that the hub names]
      - id: release-denied
        category: repudiation
        threat: A publisher denies a release, or the source that it was built from.
        control: The signature covers the commit, and a checkout with uncommitted changes makes no release.
        remaining: No public log records releases.
        tests:
          test/tools/release/verify.test.ts:
            - an untouched release and its installation are intact, under the fingerprint that OpenSSH prints
          test/tools/release/make.test.ts: ['a key in the checkout or open to others, and uncommitted changes are refused (needs ssh-keygen)']
      - id: release-leak
        category: information disclosure
        threat: The package ships keys, or a download passes the hub's token to another host.
        control: The package holds listed folders, and none of them has a key. The token goes only to the hub.
        tests:
          test/assets/operator/controls.test.ts: [no file that ships is a secret]
          test/apps/inference/language-models/hub.test.ts:
            - fetches all files from one commit, the weights only when they are wanted, and gives the token to the hub alone
      - id: release-source-down
        category: denial of service
        threat: A source is down, or sends without end.
        control: A download has a size and a time limit, and a model that was fetched once is used from the cache.
        remaining: An installation needs a registry, or a mirror of it.
        tests:
          test/platform/download/download.test.ts:
            - takes no more than was expected, whatever the server says
            - gives up on a server that says nothing, and on one that is not there
          test/apps/inference/language-models/hub.test.ts: ['uses its cache: with the hub, offline, and when the hub fails']
      - id: release-install-script
        category: elevation of privilege
        threat: A dependency runs code when it is installed.
        control: Versions are pinned, no dependency of the package has an install script, and a checkout allows none.
        remaining: In a checkout, an npm that does not enforce `allowScripts` runs those of two tools. At run time a dependency has the rights of the node.
        tests:
          test/assets/operator/controls.test.ts: ['users get no dependency with an install script, and a checkout allows none']
          test/tidy.test.ts: ['dependencies are pinned, explained and locked without a registry']

  - name: Operator API
    about: The control server of a node, the API of a peer, and the explorer.
    method: STRIDE
    threats:
      - id: api-false-listing
        category: tampering
        threat: A validator hides a job from a list, or the text of a data product controls the reader's terminal.
        control: Each part of the state is verified against a final block. Text from the chain is made printable.
        tests:
          test/apps/market/cli/overview/jobs.test.ts:
            - refuses a list that omits a job, and shows an account without a list
            - lists the data on offer, and keeps an owner's text from the terminal's controls
      - id: api-no-token
        category: spoofing
        threat: Another user, or a web page in the operator's browser, acts as the operator.
        control: A change needs the token, which has 16 characters or more. A request under a foreign host name is refused.
        tests:
          test/live/node/control/control-server.test.ts:
            - whoever is on the machine may read, and only the token starts and stops
            - a page that the name %s brought here is turned away
          test/live/service/configuration/secret-file.test.ts: ['a token has enough characters, and a file that strangers may not read']
      - id: api-on-the-way
        category: tampering
        threat: The network changes a request, or takes its token.
        control: The server listens on loopback by default, and `orrery ready` refuses any other address.
        remaining: The server speaks plain HTTP. Reach it through SSH or a proxy with TLS.
        tests:
          test/apps/launch/ready.long.test.ts: ['%s fails for %s']
      - id: api-denied-change
        category: repudiation
        threat: An operator denies a change.
        control: The journal has the input of each operation, apart from its private fields.
        remaining: All operators share one token, so the journal does not say who asked.
        tests:
          test/live/node/host/operations.test.ts: ['a private field comes back to the owner, and is in no file']
      - id: api-reads
        category: information disclosure
        threat: A caller reads the status, the peers or the metrics of a node.
        control: At an address that other machines reach, all but the two probes needs the token.
        remaining: On loopback, every user of the machine may read.
        tests:
          test/live/node/control/control-server.test.ts:
            - open to other machines, only probes are answered without the token
            - whoever is on the machine may read, and only the token starts and stops
      - id: api-flood
        category: denial of service
        threat: Callers without the token crowd out the operator.
        control: Rates, a greylist and limits on slow connections apply to them, and do not use up what the token may do.
        remaining: '`httpLimits: off` removes these limits. `orrery ready` refuses it.'
        tests:
          test/platform/http/every-server.long.test.ts:
            - greylists and bans a storm of wrong tokens, and still serves all others at that address
          test/platform/http/loaded-node.long.test.ts:
            - serves at least 95 % of honest requests under every kind of load, and counts its refusals
      - id: api-read-to-change
        category: elevation of privilege
        threat: A caller that may only read changes something, or sends input that the actor does not expect.
        control: Each operation declares whether it changes anything. Its input is checked against a schema before the actor sees it.
        remaining: The token allows every operation.
        tests:
          test/live/node/control/operation-requests.test.ts:
            - on loopback a read needs no token, a change does, and bytes arrive as bytes
            - no bad request reaches the actor

  - name: Public endpoint
    about: The endpoint of `orrery serve`, and the layer servers behind it.
    method: STRIDE
    threats:
      - id: endpoint-no-key
        category: spoofing
        threat: A stranger or a foreign web page uses the endpoint.
        control: The endpoint asks for its key, and refuses foreign hosts and origins.
        remaining: All callers share one key. The endpoint speaks plain HTTP, so put a proxy with TLS before it.
        tests:
          test/apps/inference/endpoint.test.ts:
            - asks for its key, except for the page
            - refuses foreign hosts, foreign pages and bad bodies, counts them, and goes on
      - id: endpoint-false-text
        category: tampering
        threat: A layer server changes the reply.
        control: A second server computes the tokens again, and a third decides.
        remaining: 'Two colluding servers outvote an honest one. With `verifyEvery: off`, one suffices.'
        tests:
          test/protocols/inference/stories.test.ts:
            - replaces a dead server by two with other boundaries, and convicts a Byzantine one, without changing the text
            - releases a forged token when verification is off
      - id: endpoint-denied-work
        category: repudiation
        threat: A client denies the work that it received.
        control: Both sides sign receipts. A client that does not sign gets a limited credit.
        remaining: Callers of the HTTP endpoint sign nothing.
        tests:
          test/protocols/inference/receipts/receipts.test.ts:
            - a server refuses countersignatures that are forged, foreign or replayed
            - a client that does not countersign gets its credit and no more, until it is forgiven
      - id: endpoint-prompts
        category: information disclosure
        threat: Prompts and replies reach logs or journals.
        control: The client observes no token of a request, and confidential roles keep no journal.
        remaining: The layer servers can read a prompt and its reply.
        tests:
          test/actors/inference/roles.test.ts: ['streams tokens to its owner, and observes none of them']
          test/cli/verbs/node/node.test.ts: ['a node logs and journals what its role observes, unless the role is confidential (%s)']
      - id: endpoint-flood
        category: denial of service
        threat: Callers start too many completions, or flood the endpoint.
        control: Completions at once and the rate of each address are limited. A slow connection makes way for a new one.
        remaining: Callers with the key share the places for completions.
        tests:
          test/apps/inference/endpoint.test.ts: ['answers 429 past its limit, and has room again when a caller leaves']
          test/platform/http/every-server.long.test.ts:
            - answers past the published burst with RATE_LIMITED, and serves again after Retry-After
            - serves an honest caller while slow ones hold every connection, and does not with the controls off
      - id: endpoint-to-node
        category: elevation of privilege
        threat: A caller with the endpoint's key reaches the operations of the node behind it.
        control: The endpoint has only its own routes, and forwards no path.
        tests:
          test/assets/operator/controls.long.test.ts: ['the key of the endpoint opens no route of a node, and no file']

  - name: Disk and backups
    about: A node's folder, a deployment's keys, and copies of both.
    method: STRIDE
    threats:
      - id: disk-other-identity
        category: spoofing
        threat: A node starts with a key that is not its own, or with one that anyone can compute.
        control: The key must be that of the roster. Keys that follow from names or seeds are refused.
        tests:
          test/live/node/storage/identity.test.ts: [is not made anew where the node is known already]
          test/live/service/network/derived-keys.long.test.ts: ['`node` and `deploy` refuse the peers of a scenario']
          test/apps/launch/ready.long.test.ts: ['%s fails for %s']
      - id: disk-damage
        category: tampering
        threat: Records, the vault or a backup are damaged or changed.
        control: Each has checksums, and a damaged one is refused or reported.
        remaining: Checksums find accidents. A person who can write the files can also write new checksums.
        tests:
          test/live/node/storage/records.test.ts: ['come back as damaged keys where their bytes, their checksum or their blobs were changed']
          test/live/node/storage/vault-file.test.ts: [a file that is cut or changed anywhere is refused]
          test/cli/recovery/backup.test.ts: ['a backup in which any file is changed, cut short or missing, and one of a later format']
      - id: disk-rewritten-history
        category: repudiation
        threat: A node's owner rewrites its journal, or the privacy budgets that it has spent.
        control: null
        remaining: Neither is signed, so neither is evidence against its owner. Copy logs to another machine if you need that.
        tests:
          test/assets/operator/controls.test.ts: [the owner of a folder can rewrite a journal and a budget unnoticed]
      - id: disk-theft
        category: information disclosure
        threat: Another user, or the thief of a disk, reads keys and rows.
        control: Secrets have mode 0600, and a node refuses those that others can read. `deploy` keeps keys out of git and of images, and backups are encrypted.
        remaining: Vaults are encrypted only with a passphrase; node keys, records and journals never. Encrypt the disk.
        tests:
          test/live/node/storage/identity.test.ts: ['is refused where others can read it, with the command that mends it']
          test/live/node/storage/vault-file.test.ts: ['only its owner can read it, and a forgotten entry is in no file']
          test/cli/verbs/deploy/deploy-network.test.ts: ['makes the keys for their owner alone, and writes no secret beside them']
          test/cli/recovery/backup.test.ts:
            - a backup is private and holds no person, and a restored member has its key and records and knows that it was restored
      - id: disk-full-or-lost
        category: denial of service
        threat: The disk fills up or is lost, or the process dies while it writes.
        control: Records and journals have limits. What a node acknowledged survives a kill, and a backup restores a lost folder.
        tests:
          test/live/node/storage/records.test.ts: ['that do not fit fail alone, and later ones are saved again']
          test/live/node/storage/crash.long.test.ts: [nothing that a killed node had acknowledged is lost]
          test/end-to-end/live-node.long.test.ts:
            - begins another life when its journal has grown long, and its journals stay within their bound
          test/end-to-end/recovery.long.test.ts:
            - a worker and a member are restored while the committee runs, and the whole network after a total loss
      - id: disk-second-vote
        category: elevation of privilege
        threat: A restart or a restored backup lets a member vote twice, or a worker spend a budget again.
        control: A validator's vault signs nothing that contradicts its log of votes. A restored one signs only in later views.
        remaining: Old files that are copied back by hand undo this. `orrery restore --rewind` gives up what was decided after a backup.
        tests:
          test/protocols/chain/vote-log.test.ts: ['it signs exactly what contradicts no earlier vote and is not pruned, across restarts']
          test/protocols/recovery/drills.test.ts:
            - has a restored validator sign only in views above all that it used
            - loses an acknowledged entry if a member is restored by a plain copy
            - a plain copy gives spent budget back, and a restored worker spends none

  - name: Result store and queue
    about: The database through which machines share a hunt, and the stored results.
    method: STRIDE
    threats:
      - id: queue-false-server
        category: spoofing
        threat: Another server poses as the database.
        control: '`sslmode=verify-full` checks its certificate and name, as psql does.'
        remaining: Weaker modes do not. The database alone decides who may connect.
        tests:
          test/analysis/queue/tls-plan.long.test.ts: [every sslmode means what it means to psql]
      - id: queue-changed-result
        category: tampering
        threat: A worker replaces a result, or a stored trace is changed.
        control: The first result stands, and a second with another trace is an alarm. A replay names the first changed record.
        remaining: A false result is noticed only if the run is made again.
        tests:
          test/analysis/queue/results.test.ts: ['stands once; the same again changes nothing, another trace is an alarm beside it']
          test/analysis/results/ledger.test.ts: ['keeps a second trace of one key as an alarm, for good']
          test/end-to-end/replay.test.ts: [one flipped byte of the trace is named by its sequence number]
      - id: queue-denied-result
        category: repudiation
        threat: A worker denies a result, or writes it under another name.
        control: null
        remaining: A worker states its own name, and results are not signed. Use the database's own log of its users.
        tests:
          test/assets/operator/controls.long.test.ts: [the queue stores a result under any name that its writer states]
      - id: queue-password
        category: information disclosure
        threat: The database's password appears in messages.
        control: An address is shown without user and password, and errors have the password taken out.
        remaining: Every user of the database reads all scenarios and results.
        tests:
          test/analysis/queue/address.test.ts:
            - is shown without user and password
            - has its password taken out of messages in every spelling
      - id: queue-poison
        category: denial of service
        threat: An unreadable batch or an outage of the database stops the workers.
        control: Such a batch is discarded, and workers try again until the database is back.
        tests:
          test/analysis/queue/batch-queue.test.ts: ['with other code than its queue, or that cannot be read, is told apart and discarded']
          test/analysis/queue/outage.test.ts: ['repeats what failed by an outage, and tells of its begin and end once']
      - id: queue-runs-code
        category: elevation of privilege
        threat: A user of the database makes workers run code, or injects SQL.
        control: A worker imports only files of its own folder, and starts only the command of its own scenario file. Texts stay values.
        tests:
          test/analysis/queue/served-work.test.ts: ['never imports a file from outside of the working folder, not even through a link']
          test/compute/trainers.test.ts: [a worker of a queue starts only the command that its own scenario file names]
          test/analysis/queue/results.test.ts: ['may hold any text, and is cut when it is too long']

  - name: Continuous integration
    about: The script `.ci/run`, which installs and tests a fresh clone.
    method: STRIDE
    threats:
      - id: ci-other-packages
        category: spoofing
        threat: A run tests other packages than the lock names.
        control: It installs with `npm ci`, which checks the digests of the lock.
        remaining: What tests take from apt, pip and the model hub is not pinned.
        tests:
          test/ci-run.test.ts: ['installs, tests, tests long, and sums both']
          test/assets/operator/controls.test.ts: [the lock has a SHA-512 for every package of a registry]
      - id: ci-test-removed
        category: tampering
        threat: A change removes or skips the test of a control.
        control: This table is checked against the source of the tests, and against their results.
        remaining: A change can weaken a test, or edit this table. Only a review finds that.
        tests:
          test/assets/operator/threats.test.ts:
            - 'a planted omission is found: %s'
            - 'whether a cited test can run is read from its source: %s'
          test/run.test.ts: [a test that a threat cites must be known to the runner]
      - id: ci-silent-skip
        category: repudiation
        threat: A run passes, and does not say what it left out.
        control: Skipped tests are counted by their reason, and the last line counts all others.
        remaining: The log of a run is not signed.
        tests:
          test/run.test.ts:
            - type errors, failing tests, files that cannot be loaded and pure code that no test runs all count, and skips are named
      - id: ci-secrets
        category: information disclosure
        threat: A test or a dependency takes the credentials of the run.
        control: The run needs none, and publishes nothing.
        remaining: Tests inherit the environment, so give the runner no secret.
        tests:
          test/assets/operator/controls.test.ts: ['continuous integration reads no credential, and publishes nothing']
      - id: ci-killed-run
        category: denial of service
        threat: A run is killed or cannot install, and passes for a success.
        control: A run that ends without its count is a failure.
        tests:
          test/ci-run.test.ts:
            - a failure in either run, or a run that ends without its count, is a failure
            - without an installation nothing is tested, and that is said
      - id: ci-runs-as-root
        category: elevation of privilege
        threat: Code of a change takes over the runner.
        control: The run does not need root. Without it, it installs no system package, and says which tests it skips.
        remaining: Tests have no sandbox. Run those of strangers on a machine that is thrown away.
        tests:
          test/ci-run.test.ts: ['is gone without, in words, when %s; and the tests run']

  - name: Personal data
    about: The rows of persons, and the traces of users. `orrery privacy inventory` lists what is stored.
    method: LINDDUN
    threats:
      - id: person-linked
        category: linking
        threat: An observer links the messages of a user, or an operator links a person's rows at several workers.
        control: Packets of the mix network have one size, and are mixed with cover traffic.
        remaining: Other links are not mixed. A pseudonym links all that is enrolled under it, and an account all its transactions.
        tests:
          test/protocols/mixnet/anonymity.test.ts: ['sees ends, times and one size, for messages, replies, loops and drops alike']
      - id: person-identified
        category: identifying
        threat: Stored rows or a node's address identify a person.
        control: Columns that the model does not use are not stored. A node with a proxy never dials around it.
        remaining: Orrery cannot tell a name from a pseudonym, and the values of a row may identify its person.
        tests:
          test/apps/learning/cli/privacy/access.test.ts: ['a person gets their rows as they were enrolled, without unused columns or rows of others']
          test/live/node/proxy/proxy.test.ts: [does not go around a proxy that %s]
      - id: person-held-to-it
        category: non-repudiation
        threat: A person cannot deny having taken part.
        control: null
        remaining: A pseudonym and its consent outlast a deletion, so that no budget is refunded. Anyone can prove an entry of the ledger.
        tests:
          test/apps/learning/cli/privacy/access.test.ts: ['rows are handed out after a revocation; after a deletion only consent and budget remain']
          test/apps/chain/cli/verifying.test.ts: ['a proof verifies without a node, and a changed one does not']
      - id: person-in-metrics
        category: detecting
        threat: An aggregator infers something about a site's rows from its metrics.
        control: With differential privacy no metric leaves a deployed site. Without it, `siteMetrics` can keep them there.
        remaining: Masks alone hide neither a site's metrics nor its counts.
        tests:
          test/actors/learning/site-errands.test.ts: ['stays at the sites under privacy, unless a simulation shares it']
      - id: person-detected
        category: detecting
        threat: An aggregator infers from updates whether a person's rows were trained on.
        control: Secure aggregation shows only sums. With differential privacy, a budget bounds the inference, and nothing refunds it.
        remaining: Noise is off by default, and some keys rule out masks, which a site's log then says. A sum without noise still reveals membership better than chance.
        tests:
          test/actors/learning/adversaries/curious.long.test.ts: ['changes no model, and finds less in a sum']
          test/protocols/personal-data/store.test.ts: ['a budget pays until the next charge would exceed it, and nothing refunds it']
      - id: site-person-isolated
        category: detecting
        threat: A coordinator chooses a split, columns, categories or a batch that set one person of a site apart.
        control: The site chooses its rows, and its policy sets the fewest persons behind any release. A few odd rows cause no refusal, and no count tells how many they are.
        remaining: Without noise, crafted weights or the comparison of many releases can still recover single rows.
        tests:
          test/actors/learning/coordinator-keys.long.test.ts: [every key is listed]
          test/ml/data/site-policy.test.ts: [what the coordinator hears is the same with and without one odd value]
      - id: site-limit-dodged
        category: detecting
        threat: A coordinator submits further trainings with a larger ε, or without noise.
        control: A site's vault keeps one limit for all trainings, which only its owner changes, by `epsilonMax`.
        remaining: Without that key, a site has no limit before its first private training. Counts and refusals have no noise.
        tests:
          test/protocols/learning/private-training/site-budget.test.ts: [no later scenario raises or dodges the limit of a site]
          test/apps/learning/trainings/summary.test.ts: ['a site declines a summary that protects less than its scenario: %s']
      - id: site-budget-renewed
        category: detecting
        threat: A coordinator removes a site and invites it again, so that its rows get a new budget.
        control: The site joins again in its folder, where its account stays under the new id and in another network.
        remaining: An owner who joins in a new folder begins a new account.
        tests:
          test/live/service/membership/rejoining.long.test.ts:
            - the account, the settings and the log outlast a removal and a change of the network
            - a kill at any write of a join to %s network loses no charge
      - id: person-disclosed
        category: data disclosure
        threat: Rows are used for another purpose, or chat texts stay on a disk.
        control: Rows are encrypted for each person, and open only for the consented purpose. Closing a chat erases its texts.
        remaining: The worker's owner has the keys.
        tests:
          test/protocols/personal-data/store.test.ts: ['rows open only for their own person, under a standing consent and with the key']
          test/protocols/learning/private-training/acts.test.ts: ['are not used for another purpose, and damaged ones not at all']
          test/apps/peers/operations.long.test.ts: ['chats in each mode, and leaves no text in any file']
      - id: leased-rows-probed
        category: data disclosure
        threat: A requester learns of an owner's rows by its own code, by crafted weights, or by many leases.
        control: An owner runs only installed code, counts an overflowing gradient as zero, gives its trainer no foreign weights, and charges all leases to one budget a person.
        remaining: The shape, the counts, the hashes of consents, the time of a round and the failure of a trainer have no noise.
        tests:
          test/protocols/market/home/home.test.ts: [does not fail on weights that overflow on a row]
          test/actors/market/owner.test.ts:
            - a lease that the owner will not run is refunded with a reason, and charges no budget
            - budgets count over all leases and through a loss of power, which costs no second charge
      - id: peer-rows-unnamed
        category: data disclosure
        threat: A stranger whom a chat has accepted gets rows of a table, or a worker gets those of a person who has refused.
        control: Rows go only to the peers that the sender names, without those who do not consent, and without columns of persons.
        remaining: A named peer keeps the rows that it has got, also after a later withdrawal.
        tests:
          test/protocols/peers/training/training.test.ts: [a table goes to no peer if %j names none]
          test/protocols/peers/training/persons.test.ts: ['no byte depends on a person with $way, and nobody is on both sides']
      - id: site-rows-leave
        category: data disclosure
        threat: Rows of a site reach another node, as data or in the words of an error.
        control: Only the site's worker reads them. A refusal quotes only the scenario, and a trainer's error is cut off.
        remaining: Updates, counts and metrics tell about the rows, unless masks and noise cover them.
        tests:
          test/actors/learning/sites.test.ts:
            - a trainer's error stays at its site, and the place of the folders changes neither id nor trace
          test/deploy/sites.long.test.ts: ['live sites give the model of the simulator, and no row reaches the disk of any node']
      - id: person-unaware
        category: unawareness
        threat: A person does not know what is stored, or cannot see or withdraw it.
        control: The privacy notice is filled from an inventory that tests hold to what nodes write. Commands give access and revoke.
        remaining: The operator must publish the notice, and answer requests.
        tests:
          test/assets/operator/inventory.long.test.ts:
            - the inventory lists every record and vault entry that the roles write, and no entry that none writes
          test/apps/launch/notices.test.ts: ['a notice lists what the roles of the scenario store, and nothing of other roles']
          test/assets/operator/launch.long.test.ts: [the commands of the runbook work on a deployed training]
      - id: person-kept
        category: non-compliance
        threat: Rows are used without consent, or outlast their retention or a deletion.
        control: A worker checks each consent in each round, and destroys a key when its retention ends. A deletion reaches named copies.
        remaining: Models keep what they learned. A worker destroys no key while it is stopped.
        tests:
          test/actors/learning/private-learning.test.ts:
            - revoked persons stay out, also after a restart, and a worker without any releases nothing
            - rows are deleted when their retention ends
          test/apps/learning/cli/personal-data.test.ts: ['a deletion goes on after a backup that fails, and leaves neither key nor ciphertext']
