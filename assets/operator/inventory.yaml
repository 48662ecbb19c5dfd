# What live nodes store. `orrery privacy inventory` prints it, and `orrery privacy notice` fills a privacy notice from it.
#
#   kind      file: in the node's folder; record: in records.sqlite; vault: in the file vault; log: on standard error
#   names     `*` stands for any text
#   roles     left out for all roles
#   when      the entry applies only to a scenario that has this setting; `training` stands for each way of training
#   personal  yes, no, or derived: it is personal data if the training data is
format: 1
entries:
  - kind: file
    names: [identity.pem, identity.pem.*]
    holds: The node's secret signing key
    personal: no
    purpose: It proves the node's identity to other nodes.
    retention: As long as the node exists.
    deletion: Remove the node's folder, and its key in the deployment's keys folder.
  - kind: file
    names: [roster.json, roster.json.*, roster-versions.json, roster-versions.json.*]
    holds: The newest signed roster, with the ids, public keys and addresses of all present and former nodes
    personal: no
    purpose: It says who belongs to the network, and shows when a roster is rolled back.
    retention: As long as the node exists.
    deletion: Remove the node's folder.
  - kind: file
    names: [records.sqlite, records.sqlite-*, vault, vault.new, needs-vault]
    holds: The records and the vault entries that are listed here
    personal: no
    purpose: A node resumes from them after a restart.
    retention: That of each entry.
    deletion: That of each entry.
  - kind: file
    names: [journal/*]
    holds: A journal of the messages and requests that a node handled, with their senders and times
    personal: yes
    purpose: Operators replay it to find the cause of a failure.
    retention: Until the journals reach their size limit; the oldest goes first. Mixes, inference nodes and their clients keep none.
    deletion: Restart the node, and remove all journal files but the newest. Single entries cannot be removed.
  - kind: file
    names: [node.lock, run.lock, probe]
    holds: The id and machine of the node's process, and a test of the disk
    personal: no
    purpose: They keep a second process out of the folder, and show that it can be written.
    retention: While the node runs.
    deletion: Remove them when the node is stopped.
  - kind: file
    names: [owner.token, owner.token.*]
    holds: At a site without a tokenFile, the token of its control server
    personal: no
    purpose: With it the owner revokes a consent while the node runs.
    retention: As long as the node exists.
    deletion: Remove the file. The next start makes a new one.
    inNotices: false
  - kind: file
    names: [addresses.txt, addresses.txt.unfinished]
    holds: In an open network, a cache of the addresses of the roster's nodes
    personal: no
    purpose: With it the node starts when its bootstrap address is gone.
    retention: Until the addresses change.
    deletion: Remove the file. The next start then needs a bootstrap address that answers.
  - kind: file
    names: [prepared.cbor, prepared.cbor.unfinished]
    holds: A cache of the scenario's data set and first model
    personal: derived
    purpose: It shortens the start of a node.
    retention: Until the scenario or the code changes.
    deletion: Remove the file. The node makes it again from the scenario's data set.
  - kind: file
    names: [defaults.json, defaults.json.*, restored-from.txt*]
    holds: The values that the node's last start gave to the keys that its scenario leaves out, and the time of the backup from which it was restored
    personal: no
    purpose: A training keeps its values through an upgrade.
    retention: Until a start with other settings replaces them.
    deletion: Remove the node's folder.
  - kind: file
    names: [model.safetensors, model.safetensors.unfinished]
    roles: [aggregator, parameter-server, swarm-peer, gossip-learner, worker, async-worker, client]
    holds: The trained model
    personal: derived
    purpose: It is the result of the training.
    retention: Until the operator removes it.
    deletion: Remove the file. What it learned from one person cannot be removed.
  - kind: file
    names: [trainings.json*, trainings, trainings/*]
    roles: [bootstrap, aggregator, worker, client, parameter-server, async-worker, swarm-peer, gossip-learner]
    holds: The signed list of trainings, the reasons of nodes that declined one, and scenarios and weights under way
    personal: derived
    purpose: The node takes part in one training after another.
    retention: The list as long as the node exists; scenarios and first weights until their training has ended.
    deletion: Remove the node's folder.
    inNotices: false
  - kind: file
    names: [models, models/*]
    roles: [aggregator, worker, client, parameter-server, async-worker, swarm-peer, gossip-learner]
    holds: The model of each submitted training, with its metrics and privacy statement
    personal: derived
    purpose: Every site gets what the network has learned.
    retention: Until the operator removes them.
    deletion: Empty the folder of a training. A deleted folder is fetched again.
  - kind: file
    names: [metrics.json*, artifact.json*, statistics.json*, statistics.txt*]
    roles: [worker, async-worker, swarm-peer, gossip-learner, parameter-server, client]
    holds: The pooled metrics and the privacy statement of a finished model
    personal: derived
    purpose: They describe the model that a site received.
    retention: Until the operator removes them.
    deletion: Remove the files.
  - kind: file
    names: [releases.jsonl, last-policy.json*, installed-code.json*, approval*.json*]
    roles: [worker, async-worker, swarm-peer, gossip-learner]
    holds: The log of what has left a site, with its metrics, a copy of its policy, and the training that waits for its owner's approval
    personal: derived
    purpose: The site's owner decides on trainings, and can see what they were given.
    retention: Until the operator removes them.
    deletion: Remove the files.
  - kind: file
    names: [erased-persons.json*, last-site.json*]
    roles: [worker, async-worker, swarm-peer, gossip-learner]
    holds: The ids of the persons who were erased at a site, and the path of the site's data
    personal: derived
    purpose: The site leaves out the rows of these persons, which its owner's files may still hold.
    retention: Until the operator removes them.
    deletion: Remove an id from the list once no export of the site's data has that person's rows.
  - kind: file
    names: [held-out.json*]
    roles: [worker, async-worker, swarm-peer, gossip-learner]
    holds: Salted hashes of the ids, or else of the rows, that a site has held out throughout its present training, and throughout all its trainings
    personal: derived
    purpose: The site never scores a model on rows that it has trained that model on.
    retention: Until the site trains on that person. The hash of an erased person goes with the site's next update.
    deletion: Remove the file once no training will start from a model of this site.
  - kind: file
    names: [site-salt*]
    holds: Random bytes of a site that runs a user's own role
    personal: no
    purpose: They hide the name of the site's rows, so that a role cannot test a guess of those rows.
    retention: Until the operator removes them.
    deletion: Remove the file.
  - kind: file
    names: [earlier-memberships/*]
    holds: The key, records, journals and results that a node had before it joined again
    personal: derived
    purpose: Joining again destroys nothing.
    retention: Until the operator removes them.
    deletion: Remove the folder.
    inNotices: false
  - kind: file
    names: [best-model.safetensors*, earlier-models/*]
    roles: [aggregator, parameter-server, swarm-peer, gossip-learner, worker, async-worker, client]
    holds: The model of the best round, and the models of earlier trainings
    personal: derived
    purpose: They are results of trainings.
    retention: Until the operator removes them.
    deletion: Remove the files.
    inNotices: false
  - kind: file
    names: [personal-model.safetensors*, comparison.json*]
    roles: [worker, async-worker, swarm-peer, gossip-learner]
    holds: The model with a site's personal layers, and the site's figures beside those of a model of its own rows alone
    personal: derived
    purpose: They are the results of a training that stay at the site.
    retention: Until the operator removes them.
    deletion: Remove the files.
    inNotices: false
  - kind: file
    names: [vault.with-*, restore.unfinished]
    holds: The next vault during an enrolment, and a mark during a restore
    personal: no
    purpose: An interrupted command can be repeated.
    retention: Until the command is complete.
    deletion: Repeat the command.
    inNotices: false
  - kind: record
    names: [orrery/provenance, orrery/best-model, orrery/training]
    roles: [aggregator, parameter-server, swarm-peer, gossip-learner, worker, async-worker]
    holds: The settings, columns and scaling of the training, and an aggregator's best model
    personal: derived
    purpose: A model is described by what trained it.
    retention: As long as the records.
    deletion: Remove the node's folder.
    inNotices: false
  - kind: log
    names: [standard error]
    holds: Log lines with the ids and network addresses of nodes and callers
    personal: yes
    purpose: Operators watch the service and limit abuse.
    retention: The service manager or the container runtime decides.
    deletion: Delete the logs there.

  - kind: record
    names: [log/*, checkpoint-even/*, checkpoint-odd/*, vote-even, vote-odd]
    roles: [aggregator]
    holds: The committee's log, with the models of rounds and the workers that took part
    personal: derived
    purpose: The committee agrees on one model for each round.
    retention: Later checkpoints replace earlier entries. The last model stays.
    deletion: Remove the folders of all aggregators.
  - kind: record
    names: [shard]
    roles: [worker]
    holds: A worker's share of the scenario's data set
    personal: derived
    purpose: The worker trains on it.
    retention: Until the worker is reset.
    deletion: Run orrery privacy reset.
  - kind: record
    names: [trained]
    roles: [worker]
    holds: A worker's last update, and the state that it carries between rounds
    personal: derived
    purpose: A restarted worker sends the same update again.
    retention: Until the next round replaces it.
    deletion: Run orrery privacy reset.
  - kind: record
    names: [personal-rows]
    roles: [worker, async-worker, swarm-peer, gossip-learner]
    when: training.consent
    holds: The rows that each person gave, encrypted under that person's key
    personal: yes
    purpose: The worker trains on them while a consent stands.
    retention: Until the consent's retention ends. A running worker notices that within an hour.
    deletion: Run orrery privacy delete.
  - kind: vault
    names: [personal/key/*]
    roles: [worker, async-worker, swarm-peer, gossip-learner]
    when: training.consent
    holds: The key of each person's rows
    personal: yes
    purpose: Destroying it makes the rows unreadable in every copy.
    retention: Until the consent's retention ends. A running worker notices that within an hour.
    deletion: Run orrery privacy delete.
  - kind: vault
    names: [personal/consent/*, personal/revoked/*, personal/budget/*, personal/format, personal/restored]
    roles: [worker, async-worker, swarm-peer, gossip-learner]
    when: training.consent
    holds: Each person's pseudonym, consents and spent privacy budget
    personal: yes
    purpose: They show what the person allowed, and keep a second enrolment from refunding the budget.
    retention: As long as the worker's folder exists, also after a deletion.
    deletion: Remove the worker's folder.
  - kind: vault
    names: [site/account, site/steps]
    roles: [worker, async-worker, swarm-peer, gossip-learner]
    holds: A site's privacy limit, what its trainings have spent, whether one had no noise, and a digest of the last one's rows
    personal: no
    purpose: No later training refunds the budget, or raises its limit.
    retention: As long as the worker's folder exists.
    deletion: Remove the worker's folder.
  - kind: vault
    names: [site/scores]
    roles: [worker, async-worker, swarm-peer, gossip-learner]
    holds: What the scores of a site's last private training have spent, and the secret seeds of their noise
    personal: no
    purpose: A score that is asked for again gets the same noise, and so reveals nothing new.
    retention: Until the next private training is scored.
    deletion: Run `orrery privacy reset`, or remove the worker's folder.
  - kind: vault
    names: [secure-sum/last-masked, secure-sum/training]
    roles: [worker]
    holds: The last training and round whose update the worker masked
    personal: no
    purpose: The worker masks only one update in a round.
    retention: Until the next round replaces it.
    deletion: Run orrery privacy reset.
  - kind: vault
    names: [secure-sum/saved-session]
    roles: [worker]
    holds: The keys and shares of the worker's newest masked sum
    personal: no
    purpose: A worker that restarts within a round stays in its sum.
    retention: Until the next round replaces it.
    deletion: Run orrery privacy reset.
    inNotices: false

  - kind: record
    names: [async-model/*, async-entry/*, async-result/*]
    roles: [parameter-server, async-worker]
    holds: The model, and the updates that wait to be merged
    personal: derived
    purpose: The training resumes from them.
    retention: Until later ones replace them.
    deletion: Remove the node's folder.
  - kind: record
    names: [gossip-model/*, shared-checkpoint/*, swarm/last-state, swarm/last-reports/*]
    roles: [gossip-learner, swarm-peer]
    holds: The model, shares of its checkpoints, and the figures that sites have shared of it
    personal: derived
    purpose: The training resumes from them.
    retention: Until later ones replace them.
    deletion: Remove the folders of all peers.

  - kind: record
    names: [block/*, snapshot/*, handover/*, chain]
    roles: [validator]
    holds: The public ledger, with accounts, balances, transactions and registered consents
    personal: yes
    purpose: Validators agree on one history, and prove it to anyone who asks.
    retention: A validator drops old blocks, but accounts stay in the state, and anyone may keep a copy.
    deletion: A finalized transaction cannot be deleted.
  - kind: vault
    names: [chain/log/*, chain/signer]
    roles: [validator]
    holds: The validator's recent votes, with the blocks that they name
    personal: yes
    purpose: A restarted validator never contradicts a vote.
    retention: Until later blocks are final.
    deletion: The validator removes them. Do not remove them yourself.
  - kind: record
    names: [checkpoint/*]
    roles: [light-client, sponsor, contributor, requester, provider, auditor, owner, layer-server]
    holds: The last header of the chain that the node verified
    personal: no
    purpose: The node verifies later headers from it.
    retention: Until a later one replaces it.
    deletion: Remove the node's folder.
  - kind: vault
    names: [chain/given-account, chain/first-order]
    roles: [requester, provider, auditor, owner]
    holds: The secret of the wallet with which the node joined, and the number of its first order after a restore
    personal: yes
    purpose: The node signs for the account of its owner's wallet.
    retention: As long as the node exists.
    deletion: Remove the node's folder, and the wallet beside it.
  - kind: record
    names: [member/leaving]
    roles: [provider, auditor, owner]
    holds: Whether its owner has told the node to leave the market
    personal: no
    purpose: The node does not stake again after a restart.
    retention: As long as the node exists.
    deletion: Remove the node's folder.
  - kind: vault
    names: [wallet/*]
    roles: [light-client, sponsor, contributor, requester, provider, auditor, owner, layer-server]
    holds: The node's account, with its transactions that are not final
    personal: yes
    purpose: The node repeats a transaction until it is final.
    retention: As long as the node exists.
    deletion: Remove the node's folder.
  - kind: record
    names: [model/*, market/model/*]
    roles: [sponsor, requester]
    holds: The models of recent rounds and jobs
    personal: derived
    purpose: The sponsor hands them to those who train next.
    retention: Until later ones replace them.
    deletion: Remove the node's folder.
  - kind: record
    names: [market/joint-lease/*]
    roles: [requester]
    holds: The terms and merged model of each joint lease, and every owner's noised models, last artifact and hashes of consents
    personal: derived
    purpose: The requester resumes after a restart, and `orrery privacy verify` merges the models again.
    retention: Until 24 later joint leases replace them.
    deletion: Remove the node's folder.
  - kind: record
    names: [market/disputed/*]
    roles: [auditor]
    holds: The noised model and the artifact of a disputed round of a data lease, and the hashes of its consents
    personal: derived
    purpose: The auditor passes them on to the requester after the verdict.
    retention: Until the round is paid or refunded.
    deletion: Remove the node's folder.
  - kind: record
    names: [market/lease/*]
    roles: [requester]
    holds: The terms, model, artifact and proof of each data lease, and the hashes of its consents
    personal: derived
    purpose: The requester pays for a round only when it has these, and gives them to `orrery market model`.
    retention: Until 256 later leases replace them.
    deletion: Remove the node's folder.
  - kind: record
    names: [personal-rows]
    roles: [owner]
    holds: The rows of each person in a data product, encrypted under that person's key
    personal: yes
    purpose: The owner trains requesters' models on them while a consent stands.
    retention: Until the consent's retention ends, when a running owner destroys the key.
    deletion: Run orrery privacy delete.
  - kind: vault
    names: [personal/*]
    roles: [owner]
    holds: Each person's key, pseudonym, consents and spent privacy budget, and the last charged round of each lease
    personal: yes
    purpose: They show what the person allowed, and bound what all leases together reveal.
    retention: The key until the consent's retention ends; the rest as long as the owner's folder exists.
    deletion: Run orrery privacy delete for the key, and remove the owner's folder for the rest.
  - kind: record
    names: [offers, lease/*]
    roles: [owner]
    holds: The owner's offers, and of each lease the terms, the hashes of its consents and the last noised models
    personal: derived
    purpose: The owner resumes a lease after a restart, and delivers its model.
    retention: Offers as long as the node exists; a lease until four later ones have ended.
    deletion: Remove the node's folder.
  - kind: record
    names: [market/ended/*]
    roles: [requester]
    holds: The outcomes and models of posted jobs, with the columns, categories and scaling of their tables
    personal: derived
    purpose: The owner fetches a model after the ledger has deleted its job.
    retention: Until 1,024 later jobs have been posted.
    deletion: Remove the node's folder.
  - kind: record
    names: [market/item/*]
    roles: [requester, provider, auditor]
    holds: The data, models and checkpoints of open jobs
    personal: derived
    purpose: The parties compute, audit and dispute a job.
    retention: Until the node is done with the job.
    deletion: The node removes them.
  - kind: record
    names: [head]
    roles: [marketplace]
    holds: The digest and the results of a market of made-up parties
    personal: no
    purpose: A study compares strategies.
    retention: Until a later one replaces it.
    deletion: Remove the node's folder.

  - kind: record
    names: [receipt-*, receipts-totals]
    roles: [layer-server]
    holds: Signed receipts with the payer and the amount of work, but no prompt or reply
    personal: yes
    purpose: The server is paid for them.
    retention: The latest 256.
    deletion: Remove the node's folder. A settled receipt stays on the ledger.
  - kind: record
    names: [reputation-*, receipts-forgiven]
    roles: [inference-client]
    holds: A score for each server
    personal: no
    purpose: The client prefers servers that served it well.
    retention: At most 1,024 scores.
    deletion: Run orrery receipts --pardon.

  - kind: record
    names: [mix-tags/*, mix-epoch/*]
    roles: [mix, mix-directory]
    holds: The current epoch, and a tag of each packet without its sender or receiver
    personal: no
    purpose: A mix drops packets that are replayed.
    retention: Until their key is erased.
    deletion: The node removes them.
  - kind: vault
    names: [mixnet/key/*]
    roles: [mix, mix-client]
    holds: The secret keys of current epochs
    personal: no
    purpose: They open packets.
    retention: Until their epoch is over.
    deletion: The node removes them.
  - kind: vault
    names: [private/mixnet/inbox/*]
    roles: [mix-client]
    holds: The texts of the messages that have arrived for the node's owner, without their senders
    personal: yes
    purpose: An acknowledged message outlasts a restart.
    retention: Until the owner confirms the message. No backup holds it.
    deletion: Call the operation receive with the message's id as after.

  - kind: vault
    names: [mesh/keys, mesh/card/*]
    roles: [phone]
    holds: A phone's own keys, and the public keys of other phones
    personal: no
    purpose: Phones sign messages, and seal them for each other.
    retention: As long as the node exists.
    deletion: Remove the node's folder.
  - kind: vault
    names: [private/mesh/inbox/*]
    roles: [phone]
    holds: The messages that have arrived for the node's owner, with their senders and times
    personal: yes
    purpose: An acknowledged message outlasts a restart.
    retention: Until the owner confirms the message.
    deletion: Call the operation receive with the message's id as after.
  - kind: record
    names: [mesh-shown/*]
    roles: [phone]
    holds: The ids and times of the latest 1,000 messages, without their texts and senders
    personal: no
    purpose: No message is shown twice.
    retention: Until later messages take their places.
    deletion: Remove the node's folder.

  - kind: file
    names: [settings.json, control.json, settings.json.*, control.json.*]
    roles: [peer]
    holds: A peer's address, its seeds, the password of its proxy, and the token of its API
    personal: yes
    purpose: The peer starts with the same settings, and its owner operates it.
    retention: The token while the peer runs; the settings until they are changed.
    deletion: Remove the files when the peer is stopped.
  - kind: vault
    names: [identity, prekeys/*, signed/*, chat-format]
    roles: [peer]
    holds: A peer's own keys
    personal: yes
    purpose: Contacts recognise the peer and encrypt for it.
    retention: As long as the peer exists.
    deletion: Remove the peer's folder.
  - kind: vault
    names: [chats/*, chat/*, chat-farewells/*, private/chat/*]
    roles: [peer]
    holds: The members and keys of open chats, and texts that are not delivered or read yet
    personal: yes
    purpose: Messages survive a restart.
    retention: A text until it is delivered and read; the rest until the chat is closed.
    deletion: Run orrery peer chat close.
  - kind: record
    names: [sessions/contact/*, sessions/encryption, work/authorized/*, work/rating/*, work/stopped]
    roles: [peer]
    holds: Contacts, with their keys, addresses, permissions and ratings
    personal: yes
    purpose: The peer admits and reaches them.
    retention: Until the owner removes them.
    deletion: Run orrery peer peers remove, or remove the peer's folder.
  - kind: record
    names: [work/bundle/*, work/installed/*, work/shard/*, work/point/*, work/dataset, work/training]
    roles: [peer]
    holds: Bundles, data sets and models that peers sent each other, and the bundles that the owner installed, unencrypted
    personal: derived
    purpose: Peers train together.
    retention: Until the owner removes or replaces them.
    deletion: Remove the peer's folder.
  - kind: record
    names: ['*/finished', joules]
    roles: [peer, tunnel-client]
    holds: The progress of simulated users
    personal: no
    purpose: A scenario's workload resumes after a restart.
    retention: Until the run ends.
    deletion: Remove the run's folder.

# What leaves a node, and who learns it.
disclosures:
  - says: Nodes see the network addresses of the nodes and callers that connect to them.
  - roles: [worker]
    says: Workers send updates of a model to aggregators. An update, and the trained model, can reveal something about the training data.
  - roles: [worker, async-worker, swarm-peer, gossip-learner]
    when: training.privacy
    says: The training adds noise, and a privacy budget bounds what it reveals about one person.
  - roles: [async-worker, swarm-peer, gossip-learner]
    says: Other nodes see the updates of each node without masks. An update, and the trained model, can reveal something about the training data.
  - roles: [contributor]
    says: Nodes exchange updates and models without noise. These can reveal the training data.
  - roles: [validator]
    says: Transactions are public and permanent. Anyone can link those of one account.
  - roles: [requester]
    says: The provider and the auditors of a job receive its data.
  - roles: [owner]
    says: Requesters pay for models that are trained on the rows with noise. They get no rows, but a hash of each consent.
  - roles: [layer-server]
    says: The servers that compute a reply can read its prompt and the reply. They do not store them.
  - roles: [peer]
    says: The members of a chat keep what they receive, and a worker sees its share of a data set.
