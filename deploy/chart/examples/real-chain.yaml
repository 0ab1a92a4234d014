# A cluster that anchors on Sepolia, with proofs of SP1. Replace the bucket, the endpoint and the contract.
# It needs the secrets of deploy/manual/operate/deploy.md, and:
#
#   kubectl create secret generic book-l1-keys --from-file submitter --from-file prover
#   kubectl create configmap book-proof-keys --from-file groth16_vk.bin
archive:
  url: s3://book?region=eu-west-1
serviceAccountName: book # may write to the bucket

l1:
  endpoints: [https://l1.example]
  chainId: 11155111
  contract: "0x1111111111111111111111111111111111111111"
  keysSecret: book-l1-keys

# Take the section zkvm from a configuration of `holdfast init --proofs sp1`, which also deploys the contract.
config:
  zkvm:
    proofs: sp1
    keys: [/etc/holdfast/proofs/groth16_vk.bin]
    program:
      - {version: 1, key: "0x00933f45c625924d16cdb37b12031f4c91cd6ae238ba2d6220f65b3986c890a6"}
extraVolumes:
  - {name: proofs, configMap: {name: book-proof-keys}}
extraVolumeMounts:
  - {name: proofs, mountPath: /etc/holdfast/proofs, readOnly: true}

tls:
  ownKeyOnly: true
serviceMonitor:
  enabled: true
  credentialsSecret: holdfast-reader-tls
