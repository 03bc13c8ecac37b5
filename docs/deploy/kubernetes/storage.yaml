# The warehouse: the catalog and the files of managed tables. All pods mount it, so it needs a storage class
# that supports ReadWriteMany and file locks, such as NFS with mountOptions: [hard, lookupcache=positive].
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: winnow-data
spec:
  accessModes: [ReadWriteMany]
  resources:
    requests: {storage: 100Gi}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: winnow-backups
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 500Gi}
