# What Orrery 0.5.0 made of these sections, for migration.test.ts. It describes the past, so never renew it.
# `plain` has the values of a section without keys. Each edition of a case has what differs from the edition before it,
# and edition 1 what differs from `plain`.
rounds:
  plain: {"dataset":"digits","partition":"iid","alpha":0.5,"gamma":0.5,"model":"mlp","hidden":100,"dimensions":1000,"start":"drawn","rate":"auto","seed":1,"rounds":20,"quorum":0.7,"roundTimeout":4000000,"joinTimeout":10000000,"aggregate":"mean","byzantine":0,"clippingRadius":1,"clippingIterations":3,"smoothing":0.000001,"smoothingIterations":8,"localEpochs":2,"batch":32,"momentum":0.9,"heartbeatEvery":1000000,"suspectAt":8,"deviationMin":250000,"followEvery":5000000,"retryAfter":1000000,"resendAfter":2000000}
  cases:
    dealt rows:
      written: {}
      editions:
        1: {}
        4: {}
        5: {}
        6: {}
        7: {}
    dealt rows with DP:
      written: {"privacy":{"mechanism":"dp-sgd","epsilon":3}}
      editions:
        1: {"privacy":{"mechanism":"dp-sgd","epsilon":3,"delta":0.00001,"clip":1}}
        4: {}
        5: {}
        6: {}
        7: {}
    a table:
      written: {"dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2}}
      editions:
        1: {"dataset":"sites","bandwidth":20000000,"stretched":["roundTimeout","joinTimeout","resendAfter","deviationMin","trainerTimeout","stepTimeout","electionTimeout"],"label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2}}
        4: {}
        5: {"result":"full"}
        6: {"rounds":40,"localEpochs":1,"figures":"all","trainAlone":"auto","gradientNormMax":3,"l2Penalty":0.6,"localStepsMin":30,"strategy":{"name":"scaffold","repair":1},"rateSchedule":"cosine"}
        7: {"trackLowestLoss":true,"adaptivePenalty":1.4}
    a table on a slow line:
      written: {"dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2}}
      bitsPerSecond: 500000
      editions:
        1: {"dataset":"sites","bandwidth":500000,"stretched":["roundTimeout","joinTimeout","resendAfter","deviationMin","trainerTimeout","stepTimeout","electionTimeout"],"label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2}}
        4: {}
        5: {"result":"full"}
        6: {"rounds":10,"localEpochs":4,"figures":"all","trainAlone":"auto","gradientNormMax":3,"l2Penalty":0.6,"localStepsMin":120,"strategy":{"name":"scaffold","repair":1},"rateSchedule":"cosine"}
        7: {"trackLowestLoss":true,"adaptivePenalty":1.4}
    a table with DP:
      written: {"dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2},"privacy":{"mechanism":"dp-sgd","epsilon":3}}
      editions:
        1: {"dataset":"sites","bandwidth":20000000,"stretched":["roundTimeout","joinTimeout","resendAfter","deviationMin","trainerTimeout","stepTimeout","electionTimeout"],"label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2},"privacy":{"mechanism":"dp-sgd","epsilon":3,"delta":0.00001,"clip":1}}
        4: {}
        5: {"result":"full"}
        6: {"rate":1.2,"rounds":60,"localEpochs":1,"momentum":0,"privacy":{"samplingRate":1,"drift":0.2,"mechanism":"dp-sgd","epsilon":3,"delta":0.00001,"clip":4},"siteMetrics":"noised","figures":"all","trainAlone":"auto","rateSchedule":"linear"}
        7: {}
    a table with DP on a slow line:
      written: {"dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2},"privacy":{"mechanism":"dp-sgd","epsilon":3}}
      bitsPerSecond: 500000
      editions:
        1: {"dataset":"sites","bandwidth":500000,"stretched":["roundTimeout","joinTimeout","resendAfter","deviationMin","trainerTimeout","stepTimeout","electionTimeout"],"label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2},"privacy":{"mechanism":"dp-sgd","epsilon":3,"delta":0.00001,"clip":1}}
        4: {}
        5: {"result":"full"}
        6: {"rate":1.2,"localEpochs":3,"momentum":0,"privacy":{"samplingRate":1,"drift":0.2,"mechanism":"dp-sgd","epsilon":3,"delta":0.00001,"clip":4},"siteMetrics":"noised","figures":"all","trainAlone":"auto","rateSchedule":"linear"}
        7: {}
    a brief result with DP:
      written: {"dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2},"privacy":{"mechanism":"dp-sgd","epsilon":3},"result":"brief"}
      editions:
        1: {"dataset":"sites","bandwidth":20000000,"stretched":["roundTimeout","joinTimeout","resendAfter","deviationMin","trainerTimeout","stepTimeout","electionTimeout"],"label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2},"result":"brief","privacy":{"mechanism":"dp-sgd","epsilon":3,"delta":0.00001,"clip":1}}
        4: {}
        5: {}
        6: {"rate":1.2,"rounds":60,"localEpochs":1,"momentum":0,"privacy":{"samplingRate":1,"drift":0.2,"mechanism":"dp-sgd","epsilon":3,"delta":0.00001,"clip":4},"figures":"all","trainAlone":"auto","rateSchedule":"linear"}
        7: {}
    a table with few rounds and the site as a feature:
      written: {"dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2,"asFeature":true},"model":"softmax","rounds":8,"result":"full","trackLowestLoss":false}
      editions:
        1: {"dataset":"sites","model":"softmax","rounds":8,"bandwidth":20000000,"stretched":["roundTimeout","joinTimeout","resendAfter","deviationMin","trainerTimeout","stepTimeout","electionTimeout"],"label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2,"asFeature":["worker-00","worker-01","worker-02","worker-03","worker-04"]},"result":"full","trackLowestLoss":false}
        4: {}
        5: {}
        6: {"localEpochs":4,"figures":"all","trainAlone":"auto","gradientNormMax":3,"l2Penalty":0.6,"localStepsMin":120,"strategy":{"name":"scaffold","repair":1},"rateSchedule":"cosine"}
        7: {}
    a table of numbers with DP:
      written: {"dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"targets":{"y":"number"}},"privacy":{"mechanism":"dp-sgd","epsilon":3}}
      editions:
        1: {"dataset":"sites","bandwidth":20000000,"stretched":["roundTimeout","joinTimeout","resendAfter","deviationMin","trainerTimeout","stepTimeout","electionTimeout"],"label":"y","sites":{"columns":{"a":"number","b":"number"},"targets":{"y":"number"}},"privacy":{"mechanism":"dp-sgd","epsilon":3,"delta":0.00001,"clip":1}}
        4: {}
        5: {"result":"full"}
        6: {"rate":0.2,"rounds":60,"localEpochs":1,"momentum":0,"privacy":{"samplingRate":1,"drift":0.12,"mechanism":"dp-sgd","epsilon":3,"delta":0.00001,"clip":4},"siteMetrics":"noised","figures":"all","trainAlone":"auto","rateSchedule":"linear"}
        7: {}
    a table with DP-FedAvg:
      written: {"dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2},"privacy":{"mechanism":"dp-fedavg","epsilon":3}}
      editions:
        1: {"dataset":"sites","bandwidth":20000000,"stretched":["roundTimeout","joinTimeout","resendAfter","deviationMin","trainerTimeout","stepTimeout","electionTimeout"],"label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2},"privacy":{"mechanism":"dp-fedavg","epsilon":3,"delta":0.00001,"clip":1}}
        4: {}
        5: {"result":"full"}
        6: {"privacy":{"drift":0.2,"mechanism":"dp-fedavg","epsilon":3,"delta":0.00001,"clip":1},"figures":"all","trainAlone":"auto"}
        7: {}
    statistics:
      written: {"dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2},"statistics":"columns"}
      editions:
        1: {"dataset":"sites","rounds":2,"localEpochs":1,"bandwidth":20000000,"stretched":["roundTimeout","joinTimeout","resendAfter","deviationMin","trainerTimeout","stepTimeout","electionTimeout"],"label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2},"statistics":"columns","siteMetrics":"local","secureAggregation":{"protocol":"secagg","colluders":0,"groups":1,"stepTimeout":2000000}}
        4: {}
        5: {}
        6: {}
        7: {}
    a trainer with local steps:
      written: {"trainer":"python3 train.py","localSteps":5}
      editions:
        1: {"localEpochs":"(absent)","trainer":"python3 train.py","localSteps":5}
        4: {}
        5: {}
        6: {"figures":"all"}
        7: {}
    many selected workers:
      written: {"selection":{"fraction":"10%"}}
      nodes: 5000
      editions:
        1: {"selection":{"fraction":0.1,"by":"random"}}
        4: {}
        5: {}
        6: {"partition":"shuffled","resting":"silent"}
        7: {}
    the quadratic model:
      written: {"model":"quadratic"}
      editions:
        1: {"model":"bowl"}
        4: {}
        5: {}
        6: {}
        7: {}
    a model of your own:
      written: {"model":"net.ts"}
      editions:
        1: {"model":"net.ts"}
        4: {}
        5: {}
        6: {}
        7: {}
own:
  plain: {"dataset":"digits","partition":"iid","alpha":0.5,"gamma":0.5,"model":"mlp","hidden":100,"dimensions":1000,"start":"drawn","rate":"auto","seed":1,"rounds":20,"batch":32,"momentum":0.9,"aggregate":"mean","byzantine":0,"clippingRadius":1,"clippingIterations":3,"smoothing":0.000001,"smoothingIterations":8,"localEpochs":2}
  cases:
    dealt rows:
      written: {}
      editions:
        1: {}
        4: {}
        5: {}
        6: {}
        7: {"batches":"per-tag"}
    dealt rows with DP:
      written: {"privacy":{"mechanism":"dp-sgd","epsilon":3}}
      editions:
        1: {"privacy":{"mechanism":"dp-sgd","epsilon":3,"delta":0.00001,"clip":1}}
        4: {}
        5: {}
        6: {}
        7: {"batches":"per-tag"}
    a table:
      written: {"dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2}}
      editions:
        1: {"dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2}}
        4: {}
        5: {"result":"full"}
        6: {"figures":"all","trainAlone":"auto"}
        7: {"batches":"per-tag"}
    a table on a slow line:
      written: {"dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2}}
      bitsPerSecond: 500000
      editions:
        1: {"dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2}}
        4: {}
        5: {"result":"full"}
        6: {"figures":"all","trainAlone":"auto"}
        7: {"batches":"per-tag"}
    a table with DP:
      written: {"dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2},"privacy":{"mechanism":"dp-sgd","epsilon":3}}
      editions:
        1: {"dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2},"privacy":{"mechanism":"dp-sgd","epsilon":3,"delta":0.00001,"clip":1}}
        4: {}
        5: {"result":"full"}
        6: {"rate":1.2,"rounds":60,"momentum":0,"privacy":{"samplingRate":1,"drift":0.2,"mechanism":"dp-sgd","epsilon":3,"delta":0.00001,"clip":4},"localEpochs":1,"siteMetrics":"noised","figures":"all","trainAlone":"auto","rateSchedule":"linear"}
        7: {"batches":"per-tag"}
    a brief result with DP:
      written: {"dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2},"privacy":{"mechanism":"dp-sgd","epsilon":3},"result":"brief"}
      editions:
        1: {"dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2},"result":"brief","privacy":{"mechanism":"dp-sgd","epsilon":3,"delta":0.00001,"clip":1}}
        4: {}
        5: {}
        6: {"rate":1.2,"rounds":60,"momentum":0,"privacy":{"samplingRate":1,"drift":0.2,"mechanism":"dp-sgd","epsilon":3,"delta":0.00001,"clip":4},"localEpochs":1,"figures":"all","trainAlone":"auto","rateSchedule":"linear"}
        7: {"batches":"per-tag"}
    a model of your own:
      written: {"model":"net.ts"}
      editions:
        1: {"model":"net.ts"}
        4: {}
        5: {}
        6: {}
        7: {"batches":"per-tag"}
swarm:
  plain: {"method":"diloco","dataset":"digits","partition":"iid","alpha":0.5,"gamma":0.5,"model":"mlp","hidden":100,"dimensions":1000,"start":"drawn","rate":"auto","seed":1,"rounds":20,"localSteps":10,"batch":32,"optimizer":"adamw","momentum":0.9,"evaluateEvery":1,"outerRate":0.7,"outerMomentum":0.9,"divideBySpeed":false,"topology":"butterfly","aggregate":"mean","byzantine":0,"clippingRadius":1,"clippingIterations":3,"smoothing":0.000001,"smoothingIterations":8,"crossCheckTolerance":1,"lostParts":"zero","slack":2000000,"bandwidth":10000000,"minGroup":2,"groupWait":5000000,"requestTimeout":1000000,"heartbeatEvery":2000000,"stateTimeout":10000000,"linger":30000000}
  cases:
    dealt rows:
      written: {}
      editions:
        1: {}
        4: {}
        5: {}
        6: {}
        7: {}
    dealt rows with DP:
      written: {"privacy":{"mechanism":"dp-sgd","epsilon":3}}
      editions:
        1: {"privacy":{"mechanism":"dp-sgd","epsilon":3,"delta":0.00001,"clip":1}}
        4: {}
        5: {}
        6: {}
        7: {}
    a table:
      written: {"dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2}}
      editions:
        1: {"dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2}}
        4: {}
        5: {"localSteps":40,"optimizer":"sgd","outerMomentum":0.5,"result":"full","rateSchedule":"cosine","joinTimeout":30000000}
        6: {"rounds":40,"localSteps":20,"figures":"all","trainAlone":"auto","gradientNormMax":3,"l2Penalty":0.6}
        7: {"trackLowestLoss":true,"adaptivePenalty":1.4}
    a table on a slow line:
      written: {"dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2}}
      bitsPerSecond: 500000
      editions:
        1: {"dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2}}
        4: {}
        5: {"localSteps":40,"optimizer":"sgd","outerMomentum":0.5,"result":"full","rateSchedule":"cosine","joinTimeout":30000000}
        6: {"figures":"all","trainAlone":"auto","gradientNormMax":3,"l2Penalty":0.6}
        7: {"trackLowestLoss":true,"adaptivePenalty":1.4}
    a table with DP:
      written: {"dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2},"privacy":{"mechanism":"dp-sgd","epsilon":3}}
      editions:
        1: {"dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2},"privacy":{"mechanism":"dp-sgd","epsilon":3,"delta":0.00001,"clip":1}}
        4: {}
        5: {"result":"full","joinTimeout":30000000}
        6: {"rate":1.2,"rounds":60,"localSteps":1,"optimizer":"sgd","momentum":0,"privacy":{"samplingRate":1,"drift":0.2,"mechanism":"dp-sgd","epsilon":3,"delta":0.00001,"clip":4},"outerRate":1,"outerMomentum":0,"siteMetrics":"noised","figures":"all","trainAlone":"auto","rateSchedule":"linear"}
        7: {}
    a table with DP on a slow line:
      written: {"dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2},"privacy":{"mechanism":"dp-sgd","epsilon":3}}
      bitsPerSecond: 500000
      editions:
        1: {"dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2},"privacy":{"mechanism":"dp-sgd","epsilon":3,"delta":0.00001,"clip":1}}
        4: {}
        5: {"result":"full","joinTimeout":30000000}
        6: {"rate":1.2,"localSteps":3,"optimizer":"sgd","momentum":0,"privacy":{"samplingRate":1,"drift":0.2,"mechanism":"dp-sgd","epsilon":3,"delta":0.00001,"clip":4},"outerRate":1,"outerMomentum":0,"siteMetrics":"noised","figures":"all","trainAlone":"auto","rateSchedule":"linear"}
        7: {}
    a table with few rounds and the site as a feature:
      written: {"dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2,"asFeature":true},"model":"softmax","rounds":8,"result":"full","trackLowestLoss":false}
      editions:
        1: {"dataset":"sites","model":"softmax","rounds":8,"label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2,"asFeature":["swarm-peer-00","swarm-peer-01","swarm-peer-02","swarm-peer-03","swarm-peer-04"]},"result":"full","trackLowestLoss":false}
        4: {}
        5: {"localSteps":40,"optimizer":"sgd","outerMomentum":0.5,"rateSchedule":"cosine","joinTimeout":30000000}
        6: {"figures":"all","trainAlone":"auto","gradientNormMax":3,"l2Penalty":0.6}
        7: {}
    a model of your own:
      written: {"model":"net.ts"}
      editions:
        1: {"model":"net.ts"}
        4: {}
        5: {}
        6: {}
        7: {}
    synchronous steps on a table:
      written: {"dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2},"method":"synchronous"}
      editions:
        1: {"method":"synchronous","dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2}}
        4: {}
        5: {"rounds":200,"optimizer":"sgd","evaluateEvery":10,"result":"full","joinTimeout":30000000,"rateSchedule":"cosine"}
        6: {"figures":"all","trainAlone":"auto"}
        7: {"trackLowestLoss":true}
gossip:
  plain: {"dataset":"digits","partition":"iid","alpha":0.5,"gamma":0.5,"model":"mlp","hidden":100,"dimensions":1000,"start":"drawn","rate":"auto","seed":1,"rounds":20,"localSteps":10,"batch":32,"momentum":0.9,"evaluateEvery":1,"topology":"ring","aggregate":"mean","byzantine":0,"clippingRadius":1,"clippingIterations":1,"smoothing":0.000001,"smoothingIterations":8,"wait":5000000,"staleness":4,"saveEvery":10}
  cases:
    dealt rows:
      written: {}
      editions:
        1: {}
        4: {}
        5: {}
        6: {}
        7: {}
    dealt rows with DP:
      written: {"privacy":{"mechanism":"dp-sgd","epsilon":3}}
      editions:
        1: {"privacy":{"mechanism":"dp-sgd","epsilon":3,"delta":0.00001,"clip":1}}
        4: {}
        5: {}
        6: {}
        7: {}
    a table:
      written: {"dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2}}
      editions:
        1: {"dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2}}
        4: {}
        5: {"localSteps":40,"result":"full","rateSchedule":"cosine","neighbours":8}
        6: {"rounds":40,"localSteps":20,"figures":"all","trainAlone":"auto","gradientNormMax":3,"l2Penalty":0.6}
        7: {"trackLowestLoss":true,"adaptivePenalty":1.4}
    a table on a slow line:
      written: {"dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2}}
      bitsPerSecond: 500000
      editions:
        1: {"dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2}}
        4: {}
        5: {"localSteps":40,"result":"full","rateSchedule":"cosine","neighbours":8}
        6: {"figures":"all","trainAlone":"auto","gradientNormMax":3,"l2Penalty":0.6}
        7: {"trackLowestLoss":true,"adaptivePenalty":1.4}
    a table with DP:
      written: {"dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2},"privacy":{"mechanism":"dp-sgd","epsilon":3}}
      editions:
        1: {"dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2},"privacy":{"mechanism":"dp-sgd","epsilon":3,"delta":0.00001,"clip":1}}
        4: {}
        5: {"result":"full"}
        6: {"rate":1.2,"rounds":60,"localSteps":1,"momentum":0,"privacy":{"samplingRate":1,"drift":0.2,"mechanism":"dp-sgd","epsilon":3,"delta":0.00001,"clip":4},"siteMetrics":"noised","figures":"all","trainAlone":"auto","rateSchedule":"linear","neighbours":8}
        7: {}
fedbuff:
  plain: {"dataset":"digits","partition":"iid","alpha":0.5,"gamma":0.5,"model":"mlp","hidden":100,"dimensions":1000,"start":"drawn","rate":"auto","seed":1,"rounds":20,"localSteps":10,"batch":32,"momentum":0,"evaluateEvery":1,"buffer":10,"stalenessMax":20,"stalenessExponent":0.5,"patience":30000000,"retryAfter":1000000,"aggregate":"mean","byzantine":0,"clippingRadius":1,"clippingIterations":3,"smoothing":0.000001,"smoothingIterations":8}
  cases:
    dealt rows:
      written: {}
      editions:
        1: {}
        4: {}
        5: {}
        6: {}
        7: {}
    dealt rows with DP:
      written: {"privacy":{"mechanism":"dp-sgd","epsilon":3}}
      editions:
        1: {"privacy":{"mechanism":"dp-sgd","epsilon":3,"delta":0.00001,"clip":1}}
        4: {}
        5: {}
        6: {}
        7: {}
    a table:
      written: {"dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2}}
      editions:
        1: {"dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2}}
        4: {}
        5: {"localSteps":40,"momentum":0.9,"result":"full","rateSchedule":"cosine","weighting":"across-buffers"}
        6: {"rounds":40,"localSteps":20,"figures":"all","trainAlone":"auto","gradientNormMax":3,"l2Penalty":0.6}
        7: {"trackLowestLoss":true,"adaptivePenalty":1.4}
    a table on a slow line:
      written: {"dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2}}
      bitsPerSecond: 500000
      editions:
        1: {"dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2}}
        4: {}
        5: {"localSteps":40,"momentum":0.9,"result":"full","rateSchedule":"cosine","weighting":"across-buffers"}
        6: {"figures":"all","trainAlone":"auto","gradientNormMax":3,"l2Penalty":0.6}
        7: {"trackLowestLoss":true,"adaptivePenalty":1.4}
    a table with DP:
      written: {"dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2},"privacy":{"mechanism":"dp-sgd","epsilon":3}}
      editions:
        1: {"dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2},"privacy":{"mechanism":"dp-sgd","epsilon":3,"delta":0.00001,"clip":1}}
        4: {}
        5: {"result":"full","weighting":"across-buffers"}
        6: {"rate":1.2,"rounds":60,"localSteps":1,"privacy":{"samplingRate":1,"drift":0.2,"mechanism":"dp-sgd","epsilon":3,"delta":0.00001,"clip":4},"buffer":5,"siteMetrics":"noised","figures":"all","trainAlone":"auto","rateSchedule":"linear"}
        7: {}
    a table with a robust rule:
      written: {"dataset":"sites","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2},"aggregate":"median"}
      editions:
        1: {"dataset":"sites","aggregate":"median","label":"y","sites":{"columns":{"a":"number","b":"number"},"classes":2}}
        4: {}
        5: {"localSteps":40,"momentum":0.9,"result":"full","rateSchedule":"cosine"}
        6: {"figures":"all","trainAlone":"auto"}
        7: {"trackLowestLoss":true}
