# Written by run.py --record.
readiness:
  both pods are ready endpoints:
  - EndpointSlice web address=ip(a) ports=:8080/TCP target=a node=crdkit ready serving
  - EndpointSlice web address=ip(b) ports=:8080/TCP target=b node=crdkit ready serving
  - EndpointSlice web owner=Service/web managedBy=endpointslice-controller.k8s.io
  - Endpoints web
  - Endpoints web address=ip(a) ports=:8080/TCP ready
  - Endpoints web address=ip(b) ports=:8080/TCP ready
  one endpoint is not ready:
  - EndpointSlice web address=ip(a) ports=:8080/TCP target=a node=crdkit ready serving
  - EndpointSlice web address=ip(b) ports=:8080/TCP target=b node=crdkit
  - EndpointSlice web owner=Service/web managedBy=endpointslice-controller.k8s.io
  - Endpoints web
  - Endpoints web address=ip(a) ports=:8080/TCP ready
  - Endpoints web address=ip(b) ports=:8080/TCP
  one endpoint remains:
  - EndpointSlice web address=ip(a) ports=:8080/TCP target=a node=crdkit ready serving
  - EndpointSlice web owner=Service/web managedBy=endpointslice-controller.k8s.io
  - Endpoints web
  - Endpoints web address=ip(a) ports=:8080/TCP ready

change-selector:
  the blue pod is the endpoint:
  - EndpointSlice web address=ip(blue) ports=:80/TCP target=blue node=crdkit ready serving
  - EndpointSlice web owner=Service/web managedBy=endpointslice-controller.k8s.io
  - Endpoints web
  - Endpoints web address=ip(blue) ports=:80/TCP ready
  the green pod is the endpoint:
  - EndpointSlice web address=ip(green) ports=:80/TCP target=green node=crdkit ready serving
  - EndpointSlice web owner=Service/web managedBy=endpointslice-controller.k8s.io
  - Endpoints web
  - Endpoints web address=ip(green) ports=:80/TCP ready
  both pods are endpoints:
  - EndpointSlice web address=ip(blue) ports=:80/TCP target=blue node=crdkit ready serving
  - EndpointSlice web address=ip(green) ports=:80/TCP target=green node=crdkit ready serving
  - EndpointSlice web owner=Service/web managedBy=endpointslice-controller.k8s.io
  - Endpoints web
  - Endpoints web address=ip(blue) ports=:80/TCP ready
  - Endpoints web address=ip(green) ports=:80/TCP ready
  nothing remains: []

publish-not-ready:
  the endpoint is ready:
  - EndpointSlice db address=ip(db) ports=:5432/TCP target=db node=crdkit ready
  - EndpointSlice db owner=Service/db managedBy=endpointslice-controller.k8s.io headless
  - Endpoints db
  - Endpoints db address=ip(db) ports=:5432/TCP ready
  the endpoint is not ready:
  - EndpointSlice db address=ip(db) ports=:5432/TCP target=db node=crdkit
  - EndpointSlice db owner=Service/db managedBy=endpointslice-controller.k8s.io headless
  - Endpoints db
  - Endpoints db address=ip(db) ports=:5432/TCP

named-port:
  each pod has its own port:
  - EndpointSlice web address=ip(new) ports=web:9090/TCP target=new node=crdkit ready serving
  - EndpointSlice web address=ip(old) ports=web:8080/TCP target=old node=crdkit ready serving
  - EndpointSlice web owner=Service/web managedBy=endpointslice-controller.k8s.io
  - Endpoints web
  - Endpoints web address=ip(new) ports=web:9090/TCP ready
  - Endpoints web address=ip(old) ports=web:8080/TCP ready

named-port-missing:
  one pod has both ports and the other has one:
  - EndpointSlice dns address=ip(both) ports=dns:53/UDP,metrics:9153/TCP target=both node=crdkit ready serving
  - EndpointSlice dns address=ip(tcp-only) ports=metrics:9153/TCP target=tcp-only node=crdkit ready serving
  - EndpointSlice dns owner=Service/dns managedBy=endpointslice-controller.k8s.io
  - Endpoints dns
  - Endpoints dns address=ip(both) ports=dns:53/UDP ready
  - Endpoints dns address=ip(both) ports=metrics:9153/TCP ready
  - Endpoints dns address=ip(tcp-only) ports=metrics:9153/TCP ready

external-name:
  only the ordinary Service has objects, although they are empty:
  - EndpointSlice empty owner=Service/empty managedBy=endpointslice-controller.k8s.io
  - Endpoints empty

mirroring:
  nothing is mirrored without a Service:
  - Endpoints db
  - Endpoints db address=192.0.2.1 ports=:5432/TCP ready
  - Endpoints db address=192.0.2.2 ports=:5432/TCP
  both addresses are mirrored:
  - EndpointSlice db address=192.0.2.1 ports=:5432/TCP ready
  - EndpointSlice db address=192.0.2.2 ports=:5432/TCP
  - EndpointSlice db owner=Endpoints/db managedBy=endpointslicemirroring-controller.k8s.io
  - Endpoints db
  - Endpoints db address=192.0.2.1 ports=:5432/TCP ready
  - Endpoints db address=192.0.2.2 ports=:5432/TCP
  the slice is gone:
  - Endpoints db
  - Endpoints db address=192.0.2.1 ports=:5432/TCP ready
  - Endpoints db address=192.0.2.2 ports=:5432/TCP
  the Endpoints go with the Service: []

host-names:
  only the headless Service has host names:
  - EndpointSlice db address=ip(db-0) target=db-0 node=crdkit hostname=db-0 ready serving
  - EndpointSlice db address=ip(db-1) target=db-1 node=crdkit hostname=db-1 ready serving
  - EndpointSlice db owner=Service/db managedBy=endpointslice-controller.k8s.io headless
  - EndpointSlice other address=ip(db-0) ports=:80/TCP target=db-0 node=crdkit ready serving
  - EndpointSlice other address=ip(db-1) ports=:80/TCP target=db-1 node=crdkit ready serving
  - EndpointSlice other owner=Service/other managedBy=endpointslice-controller.k8s.io
  - Endpoints db
  - Endpoints db address=ip(db-0) hostname=db-0 ready
  - Endpoints db address=ip(db-1) hostname=db-1 ready
  - Endpoints other
  - Endpoints other address=ip(db-0) ports=:80/TCP ready
  - Endpoints other address=ip(db-1) ports=:80/TCP ready

unusable-pods:
  one endpoint has no ports:
  - EndpointSlice web address=ip(portless) target=portless node=crdkit ready serving
  - EndpointSlice web owner=Service/web managedBy=endpointslice-controller.k8s.io
  - Endpoints web

selector-removed:
  the pod is an endpoint:
  - EndpointSlice web address=ip(web) ports=:80/TCP target=web node=crdkit ready serving
  - EndpointSlice web owner=Service/web managedBy=endpointslice-controller.k8s.io
  - Endpoints web
  - Endpoints web address=ip(web) ports=:80/TCP ready
  the Endpoints are mirrored too:
  - EndpointSlice web address=ip(web) ports=:80/TCP target=web node=crdkit ready
  - EndpointSlice web address=ip(web) ports=:80/TCP target=web node=crdkit ready serving
  - EndpointSlice web owner=Endpoints/web managedBy=endpointslicemirroring-controller.k8s.io
  - EndpointSlice web owner=Service/web managedBy=endpointslice-controller.k8s.io
  - Endpoints web
  - Endpoints web address=ip(web) ports=:80/TCP ready
